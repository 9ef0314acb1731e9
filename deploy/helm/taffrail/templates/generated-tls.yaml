{{- if .Values.tls.generate }}
{{- if or .Values.tls.secret (.Values.tls.issuer).name }}
{{- fail "tls.generate creates the certificate, so remove tls.secret and tls.issuer" }}
{{- else if (.Values.upgradeCheck).preSync }}
{{- fail "tls.generate must find its Secrets again, but with upgradeCheck.preSync the chart cannot see the cluster. Use tls.secret or tls.issuer" }}
{{- end }}
{{- $name := printf "%s-ca" (include "taffrail.name" .) }}
{{- $node := lookup "v1" "Secret" .Release.Namespace (include "taffrail.tlsSecret" .) }}
{{- $ca := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- if and $node (not $ca) }}
{{- fail (printf "the Secret %s exists, but not %s with its CA, and a new CA would lock out all clients. Restore it, or set tls.secret in place of tls.generate" $node.metadata.name $name) }}
{{- else if not $ca }}
{{- $new := genCA (printf "CA of %s" (include "taffrail.name" .)) 3650 }}
{{- $ca = dict "ca.crt" (b64enc $new.Cert) "ca.key" (b64enc $new.Key) }}
{{- end }}
{{- $hosts := include "taffrail.tlsHosts" . | fromYaml }}
{{- $subject := include "taffrail.tlsPrincipal" . | trimPrefix "cert:" }}
{{- $content := toJson (list $subject $hosts (get $ca "ca.crt")) | sha256sum }}
{{- $renewal := dig "metadata" "annotations" "taffrail.io/renew-after" "" $node }}
{{- $data := $node.data }}
{{- if or (ne $content (dig "metadata" "annotations" "taffrail.io/content-checksum" "" $node)) (lt $renewal (now | date "2006-01-02")) }}
{{- $new := buildCustomCert (get $ca "ca.crt") (get $ca "ca.key") | genSignedCert $subject $hosts.addresses $hosts.names 730 }}
{{- $data = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) "ca.crt" (get $ca "ca.crt") }}
{{- $renewal = now | dateModify "8760h" | date "2006-01-02" }}
{{- end }}
# No pod mounts this key. The Secrets outlast the release, as the volumes do.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  {{- toYaml $ca | nindent 2 }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "taffrail.tlsSecret" . }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    taffrail.io/content-checksum: {{ $content | quote }}
    taffrail.io/renew-after: {{ $renewal | quote }}
data:
  {{- toYaml $data | nindent 2 }}
---
# What clients trust.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
data:
  ca.crt: {{ get $ca "ca.crt" | b64dec | quote }}
{{- end }}
