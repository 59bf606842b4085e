# Three faultline hosts with mutual TLS and the Redis port, for any namespace.  Set `image`, and create the Secret
# faultline-certs first, as "Containers" in man/guide/operations.md describes.
apiVersion: v1
kind: Service
metadata:
  name: faultline
  labels: {app.kubernetes.io/name: faultline}
spec:
  clusterIP: None
  # No pod is ready alone, so the pods must resolve each other's names before they are ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: faultline}
  ports:
    - {name: redis, port: 6379}
    - {name: clients, port: 7000}
    - {name: peers, port: 7001}
    - {name: http, port: 7002}
---
# Clients connect here.  Unlike the Service above, it lists only the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: faultline-clients
  labels: {app.kubernetes.io/name: faultline}
spec:
  selector: {app.kubernetes.io/name: faultline}
  ports:
    - {name: redis, port: 6379}
    - {name: clients, port: 7000}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: faultline
  labels: {app.kubernetes.io/name: faultline}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: faultline}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: faultline
  labels: {app.kubernetes.io/name: faultline}
spec:
  serviceName: faultline
  # This number must match FAULTLINE_SETTING_HOST.  Scaling does not change the cluster's membership.
  replicas: 3
  # The default policy would wait forever for the first pod to become ready.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: faultline}
  template:
    metadata:
      labels: {app.kubernetes.io/name: faultline}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: faultline}
      containers:
        - name: host
          image: localhost/faultline
          imagePullPolicy: IfNotPresent
          # Each host takes its name from its pod's hostname.
          env:
            - name: FAULTLINE_SETTING_HOST
              value: |-
                faultline-0 faultline-0.faultline
                faultline-1 faultline-1.faultline
                faultline-2 faultline-2.faultline
            - {name: FAULTLINE_SETTING_REDIS_PORT, value: "6379"}
            - {name: FAULTLINE_SETTING_HTTP_PORT, value: "7002"}
            - {name: FAULTLINE_SETTING_BACKUPS, value: /var/lib/faultline/backups}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: clients, containerPort: 7000}
            - {name: peers, containerPort: 7001}
            - {name: http, containerPort: 7002}
          # /livez fails while the node loads its log.  This probe allows 30 minutes for that.
          startupProbe:
            httpGet: {path: /livez, port: 7002}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: {path: /livez, port: 7002}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: 7002}
            periodSeconds: 5
            timeoutSeconds: 5
          # A node holds all data in memory, and refuses writes before the limit.  Raise both values as the data grows.
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/faultline}
            - {name: certs, mountPath: /etc/faultline/certs, readOnly: true}
            - {name: run, mountPath: /run/faultline}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: certs
          secret:
            secretName: faultline-certs
            defaultMode: 0440
            # The pods get only these files, and do not start if one is missing.
            items:
              - {key: hosts.pem, path: hosts.pem}
              - {key: clients.pem, path: clients.pem}
              - {key: own-faultline-0.pem, path: own-faultline-0.pem}
              - {key: own-faultline-1.pem, path: own-faultline-1.pem}
              - {key: own-faultline-2.pem, path: own-faultline-2.pem}
        - name: run
          emptyDir: {medium: Memory}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 4Gi}
