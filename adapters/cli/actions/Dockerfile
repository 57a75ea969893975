# The image for cronjob.yaml: Faultline's own image with kubectl. The context is a directory with a Linux kubectl that suits
# your cluster's version. Add helm, or whatever else your command needs, in the same way.
#
#   docker build --build-arg BASE=YOUR-FAULTLINE-IMAGE --tag faultline-with-kubectl --file Dockerfile DIRECTORY
ARG BASE
FROM $BASE
COPY kubectl /usr/local/bin/
RUN chmod 755 /usr/local/bin/kubectl && kubectl version --client
