# Lists all samples, to check them with one command: kubectl apply --dry-run=server -k deploy/samples
# The sample access needs the namespace play.
# To use a sample, apply its folder.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - access/access.yaml
  - axes/claim.yaml
  - axes/pod.yaml
  - bluetooth-input/deviceclass.yaml
  - claim-by-address/claim.yaml
  - claim-by-address/pod.yaml
  - deployment/claimtemplate.yaml
  - deployment/deployment.yaml
  - game/claim.yaml
  - game/deviceclass.yaml
  - game/pod.yaml
  - gamepad/deviceclass.yaml
  - kiosk/claim.yaml
  - kiosk/deviceclass.yaml
  - kiosk/pod.yaml
  - pairing/pairingrequest.yaml
  - rooms/deviceclasses.yaml
  - rooms/quota.yaml
  - speaker/claim.yaml
  - speaker/deviceclass.yaml
  - speaker/networkpolicy.yaml
  - speaker/pod.yaml
  - speaker/service.yaml
  - two-players/claim.yaml
  - two-players/pod.yaml
