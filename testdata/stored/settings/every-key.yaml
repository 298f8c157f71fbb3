kafka-version: "3.9"
strimzi-version: 0.45.1
profile: production
fail-on-unchecked: true
severities:
  log-dir-in-tmp: error
  auto-create-topics: off
ignore:
  - rule: data-not-on-volume
    path: dev/*
    reason: deleted every night
  - rule: "*"
    path: archive/
  - rule: not-checked
    path: charts/
