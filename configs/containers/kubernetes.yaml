# Four nodes, each on a host of its own, behind a load balancer at https://swarmoracle-proxy:8080.
# docs/reference/containers.md lists the prerequisites: the image, the secret with the initial
# members, and the proxy configuration. TLS, tokens, encryption and backups come with the secret.
apiVersion: v1
kind: Service
metadata:
  name: swarmoracle-peers
spec:
  # Nodes must resolve each other before they are ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: swarmoracle
  ports:
    - {name: peers, port: 4001, protocol: UDP}
    - {name: agents, port: 8001, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata:
  name: swarmoracle
spec:
  selector:
    app: swarmoracle
  ports:
    - {name: agents, port: 8001, targetPort: agents}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: swarmoracle
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: swarmoracle
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: swarmoracle
spec:
  serviceName: swarmoracle-peers
  replicas: 4
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: swarmoracle
  template:
    metadata:
      labels:
        app: swarmoracle
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 997
        runAsGroup: 997
        fsGroup: 997
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # One pod on each host, because any of them can become a validator. For a test cluster with
      # fewer hosts, delete `affinity`.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app: swarmoracle
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app: swarmoracle
      containers:
        - name: node
          image: swarmoracle
          imagePullPolicy: IfNotPresent
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: ADDRESS
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - {name: SEEDS, value: "swarmoracle-peers:4001"}
          ports:
            - {name: peers, containerPort: 4001, protocol: UDP}
            - {name: agents, containerPort: 8001, protocol: TCP}
          # Rollouts and the disruption budget wait until a new pod has caught up, however long that
          # takes. As a readiness probe, it would take every pod out of service in a partition.
          startupProbe:
            httpGet: {path: "/ready?safe=1", port: agents, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 2147483647
          readinessProbe:
            httpGet: {path: /ready, port: agents, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /health, port: agents, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/swarmoracle}
            # Only this pod's entries of the secret: a pod with all the keys is a quorum. An entry
            # that does not exist appears as an empty directory.
            - {name: founders, mountPath: /run/founders/own.tar, subPathExpr: $(POD).tar, readOnly: true}
            - {name: founders, mountPath: /run/founders/own.key, subPathExpr: $(POD).key, readOnly: true}
            - {name: founders, mountPath: /run/founders/group.invitation, subPath: group.invitation, readOnly: true}
            - {name: founders, mountPath: /run/founders/group.key, subPath: group.key, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: founders
          secret: {secretName: swarmoracle-founders, defaultMode: 0400}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
---
apiVersion: v1
kind: Service
metadata:
  name: swarmoracle-proxy
spec:
  selector:
    app: swarmoracle-proxy
  ports:
    - {name: agents, port: 8080, targetPort: agents}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: swarmoracle-proxy
spec:
  replicas: 2
  selector:
    matchLabels:
      app: swarmoracle-proxy
  template:
    metadata:
      labels:
        app: swarmoracle-proxy
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: swarmoracle-proxy
      securityContext:
        runAsNonRoot: true
        runAsUser: 99
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: haproxy
          image: haproxy:2.6
          # -n is maxconn, sized for the memory limit. Without it HAProxy sizes its tables by the
          # descriptor limit, which some runtimes set to a billion.
          args: [-n, "4096", -f, /usr/local/etc/haproxy/haproxy.cfg]
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: NODES
              value: swarmoracle-peers.$(NAMESPACE).svc.cluster.local:8001
          ports:
            - {name: agents, containerPort: 8080}
          readinessProbe:
            tcpSocket: {port: agents}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: configuration, mountPath: /usr/local/etc/haproxy}
      volumes:
        - name: configuration
          configMap: {name: swarmoracle-proxy}
