ignore:
  - {rule: not-checked, file: charts/kafka/Chart.yaml}
