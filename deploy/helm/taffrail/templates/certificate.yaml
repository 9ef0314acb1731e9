{{- if (.Values.tls.issuer).name }}
{{- $hosts := include "taffrail.tlsHosts" . | fromYaml }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "taffrail.name" . }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
spec:
  secretName: {{ include "taffrail.tlsSecret" . }}
  commonName: {{ include "taffrail.tlsPrincipal" . | trimPrefix "cert:" | quote }}
  dnsNames:
    {{- toYaml $hosts.names | nindent 4 }}
  {{- with $hosts.addresses }}
  ipAddresses:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  usages:
    - digital signature
    - server auth
    - client auth
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  issuerRef:
    {{- toYaml .Values.tls.issuer | nindent 4 }}
{{- end }}
