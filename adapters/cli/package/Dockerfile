# The context is the folder with the package; BASE is the release on which that was built.
ARG BASE=debian:12-slim
FROM $BASE
COPY faultline_*.deb /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/faultline_*.deb iproute2 nftables iptables python3 \
    && rm -r /var/lib/apt/lists/* /tmp/faultline_*.deb
WORKDIR /runs
CMD ["faultline", "run", "--out", "/runs"]
