# A nightly campaign on GitLab CI: four machines, one result. Include it from .gitlab-ci.yml and give it a schedule.
#
# `parallel` numbers the jobs by CI_NODE_INDEX and CI_NODE_TOTAL, which the campaign reads by itself. The cache carries the files of
# earlier nights. GitLab shows junit.xml of the merged result.
stages: [campaign, morning]

variables:
  CAMPAIGN: tests/campaigns/nightly.toml

campaign:
  stage: campaign
  image: debian:12
  parallel: 4
  timeout: 70 minutes
  script:
    - code=0
    - ./faultline campaign "$CAMPAIGN" --out "shards/$CI_NODE_INDEX" || code=$?
    # 1, 2 and 3 are results, which the merge judges; anything else is no result.
    - case $code in 0|1|2|3) ;; *) exit $code ;; esac
  artifacts:
    when: always
    paths: [shards]

morning:
  stage: morning
  image: debian:12
  when: always
  needs: [campaign]
  cache:
    key: nights
    paths: [nights]
  script:
    - code=0
    - ./faultline merge shards/* --out night --history nights || code=$?
    - test ! -e night/summary.md || cat night/summary.md
    - exit $code
  artifacts:
    when: always
    paths: [night]
    reports:
      junit: night/junit.xml
