# Restores a backup onto the volume of the first pod of a release "corral" that is not installed yet. Set the image, the size
# of the volume, and where the backup is. docs/guide/operate/kubernetes.md has the steps.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-corral-0
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 8Gi }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: corral-restore
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      containers:
        - name: restore
          image: registry.example.com/corral:1
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          command: [corral]
          # Add --time or --zxid for an earlier moment. For S3, name s3://BUCKET/PREFIX, and add its Secret with envFrom.
          args: [backup, restore, /backup/corral, --data-dir, /data/data]
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backup, mountPath: /backup }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-corral-0 } }
        - { name: backup, persistentVolumeClaim: { claimName: backups } }
