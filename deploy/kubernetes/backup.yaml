# Backs up the metadata of the cluster in kafka.yaml every night, and keeps 14 backups.
# For the command that deploys it, see docs/how-to/backup.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: kafka-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kafka-backup
spec:
  schedule: "15 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 3600 # a job that hangs would block all later backups
      template:
        spec:
          restartPolicy: Never # keeps the pod of a failed attempt, with its log
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch # otherwise, each run makes the older backups group-readable
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: ghcr.io/kraftctl/kraftctl:0.0.0
              args:
                - backup
                # List every controller, so that the backup works while one of them is down.
                - kafka://kafka-0.kafka:9093,kafka-1.kafka:9093,kafka-2.kafka:9093
                - --out=/backups/{time}.tar.zst
                - --keep=14
              terminationMessagePolicy: FallbackToLogsOnError
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: backups
                  mountPath: /backups
                - name: tmp
                  mountPath: /tmp
          volumes:
            - name: backups
              persistentVolumeClaim:
                claimName: kafka-backups
            - name: tmp
              emptyDir: {}
