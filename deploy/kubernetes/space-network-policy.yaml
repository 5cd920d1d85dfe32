# Denies all incoming traffic to spaces, so that users cannot reach each other's ports. knot itself connects through the
# API server and needs no exception. The cluster's network plugin must enforce NetworkPolicy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: knot-spaces
  namespace: knot
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/managed-by: knot
  policyTypes: [Ingress]
