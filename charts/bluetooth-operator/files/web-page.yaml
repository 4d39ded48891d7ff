# It has the logins, so only administrators may write here. It has no bond.
apiVersion: v1
kind: Namespace
metadata:
  name: bluetooth-web
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
# The page reads these values when it starts, and kustomize copies them into the admission policies.
apiVersion: v1
kind: ConfigMap
metadata:
  name: bluetooth-web
  namespace: bluetooth-web
data:
  # The namespace of the PairingRequests, and of the RoleBinding bluetooth-web-household.
  HOUSEHOLD: default
  # Names from "kubectl get adapters" with commas between them, or "all".
  RADIOS: ""
  # Any of "block", "unpair", "restart" and "play", with commas between them.
  ALLOW: ""
  # Where a phone reaches the page.
  URL: ""
  # "https" or "http" if the Service has the type NodePort. With "https" the page has its own certificate.
  EXPOSE: ""
---
# The page keeps its own certificate here, because it cannot create a Secret.
apiVersion: v1
kind: Secret
metadata:
  name: bluetooth-web-certificate
  namespace: bluetooth-web
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: bluetooth-web
  namespace: bluetooth-web
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: bluetooth-web
  template:
    metadata:
      labels:
        app.kubernetes.io/name: bluetooth-web
    spec:
      serviceAccountName: bluetooth-web
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        # An imported image is only on the nodes of the operator. With liken's driver these have no label.
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              namespaceSelector: {}
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: bluetooth-operator
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions:
                  - key: bluetooth.liken.sh/radio
                    operator: Exists
      # The operator's node can be a tainted server, or be reserved for a kiosk.
      tolerations:
        - operator: Exists
          effect: NoSchedule
        - key: CriticalAddonsOnly
          operator: Exists
        # This value matches no taint. It replaces the toleration that Kubernetes would add, with which the
        # scheduler would put the pod on a node that is switched off, again and again.
        - key: node.kubernetes.io/unreachable
          value: never
          effect: NoExecute
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: web
          image: bluetooth-operator
          command: [bluetooth-web, "--listen=:8080"]
          # The installer prints this message if the log is gone.
          terminationMessagePolicy: FallbackToLogsOnError
          envFrom:
            - configMapRef:
                name: bluetooth-web
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /healthz
              port: http
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 10m
              memory: 48Mi
            limits:
              memory: 128Mi
---
apiVersion: v1
kind: Service
metadata:
  name: bluetooth-web
  namespace: bluetooth-web
spec:
  selector:
    app.kubernetes.io/name: bluetooth-web
  ports:
    - name: http
      port: 80
      targetPort: http
      protocol: TCP
