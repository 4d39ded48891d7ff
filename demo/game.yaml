# The demo's game. It has no claim and no privilege, and prints the buttons of its controllers.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: game
spec:
  selector:
    matchLabels: {app: game}
  template:
    metadata:
      labels: {app: game}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: player
          image: localhost/pad-reader:1
          imagePullPolicy: Never
          # The reader ends if it has no controller, but a game would keep running.
          command:
            - /usr/bin/python3
            - -S
            - -c
            - |
              import subprocess, sys, time
              subprocess.call([sys.executable, "-S", "-u", "/pad_reader.py"])
              time.sleep(10**9)
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
