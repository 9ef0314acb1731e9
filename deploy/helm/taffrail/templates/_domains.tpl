{{/* Settings of a pod that spread it over machines and zones. Takes a dict with root, the context; selector, the labels of
such pods; and optionally affinity, and controllers, their number. */}}
{{- define "taffrail.spread" -}}
{{- $affinity := deepCopy (.affinity | default dict) -}}
{{- $preferred := "preferredDuringSchedulingIgnoredDuringExecution" -}}
{{- $anti := $affinity.podAntiAffinity | default dict -}}
{{- $terms := concat (get $anti $preferred | default list) (include "taffrail.apart" . | fromYamlArray) -}}
affinity:
  {{- set $affinity "podAntiAffinity" (set $anti $preferred $terms) | toYaml | nindent 2 }}
topologySpreadConstraints:
  - topologyKey: kubernetes.io/hostname
    maxSkew: 1
    whenUnsatisfiable: {{ .root.Values.topologySpread.host }}
    labelSelector:
      matchLabels:
        {{- .selector | nindent 8 }}
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: {{ .root.Values.topologySpread.zone }}
    labelSelector:
      matchLabels:
        {{- .selector | nindent 8 }}
{{- end }}

{{/* Terms of anti-affinity. The scheduler ignores both constraints above on a machine without a zone, and they take all pods
for equal. */}}
{{- define "taffrail.apart" -}}
- weight: 100
  podAffinityTerm:
    topologyKey: kubernetes.io/hostname
    labelSelector:
      matchLabels:
        {{- .selector | nindent 8 }}
{{- if gt (int .controllers) 1 }}
{{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
- weight: 50
  podAffinityTerm:
    topologyKey: {{ . }}
    labelSelector:
      matchLabels:
        {{- $.selector | nindent 8 }}
      matchExpressions:
        - {key: apps.kubernetes.io/pod-index, operator: In, values: {{ until (int $.controllers) | toStrings | toJson }}}
{{- end }}
{{- end }}
{{- end }}

{{/* Script that starts a node with its rack. */}}
{{- define "taffrail.nodeScript" -}}
{{- if (.Values.rack).nodeLabel -}}
read -r ZONE </tmp/rack
{{ end -}}
export TAFFRAIL_RACK="${TAFFRAIL_RACK-${ZONE:-$MACHINE}}"
{{- with ((.Values.kafka).outside).addresses }}
case $TAFFRAIL_NODE_ID in
{{- range $id, $address := . }}
  {{ $id }}) outside={{ $address }} ;;
{{- end }}
esac
export TAFFRAIL_KAFKA_LISTENERS="outside 0.0.0.0:9094 advertise=$outside{{ with index ($.Values.config | default dict) "kafka.listeners" }},{{ . }}{{ end }}"
{{- end }}
exec taffrail "$@"
{{- end }}

{{- define "taffrail.machineEnv" -}}
- name: MACHINE
  valueFrom:
    fieldRef:
      fieldPath: spec.nodeName
{{- end }}

{{/* Container that reads rack.nodeLabel. */}}
{{- define "taffrail.rackContainer" -}}
- name: rack
  image: {{ include "taffrail.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  command: [/bin/sh, -ec, 'taffrail kubernetes-label "$MACHINE" "$0" >/tmp/rack', {{ .Values.rack.nodeLabel | quote }}]
  env:
    {{- include "taffrail.machineEnv" . | nindent 4 }}
  {{- with .Values.resources }}
  resources:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    {{- include "taffrail.containerSecurity" . | nindent 4 }}
  volumeMounts:
    - name: tmp
      mountPath: /tmp
    - name: rack-account
      mountPath: /var/run/secrets/kubernetes.io/serviceaccount
      readOnly: true
{{- end }}

{{- define "taffrail.rackVolume" -}}
- name: rack-account
  projected:
    sources:
      - serviceAccountToken: {path: token}
      - configMap: {name: kube-root-ca.crt}
{{- end }}
