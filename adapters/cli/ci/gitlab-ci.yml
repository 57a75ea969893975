# A nightly campaign of your system on GitLab CI: four machines, one result. Include it from .gitlab-ci.yml, set the variables, and give the
# pipeline a schedule.
#
# A shard is red if it could not test; what it finds makes the morning red. The cache carries earlier nights, so runners have to share it.
.faultline:
  stage: test
  image: debian:12
  variables:
    PACKAGE: tools/faultline.deb # a path in your repository, or a URL; built on the image's release
    BUILD: apt-get install -y build-essential && make # what builds your system
    CAMPAIGN: faults/nightly.toml
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule" || $CI_PIPELINE_SOURCE == "web"
      when: always
  before_script:
    - apt-get update
    - apt-get install -y curl ca-certificates
    - if [ -e "$PACKAGE" ]; then cp "$PACKAGE" installed.deb; else curl -fsSL -o installed.deb "$PACKAGE"; fi
    - apt-get install -y ./installed.deb

campaign:
  extends: .faultline
  parallel: 4
  timeout: 70 minutes
  script:
    - sh -ec "$BUILD"
    - code=0
    - faultline campaign "$CAMPAIGN" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --out "shards/$CI_NODE_INDEX" || code=$?
    - test $code -le 2
    - test -s "shards/$CI_NODE_INDEX/campaign.json"
  artifacts:
    when: always
    paths: [shards]

morning:
  extends: .faultline
  needs: [campaign]
  cache:
    key: nights
    paths: [nights]
    when: always
  script:
    - faultline merge shards/* --out night --history nights
  artifacts:
    when: always
    paths: [night]
    reports:
      junit: night/junit.xml
