{{/* Settings of the store for tiered topics and backups. Empty without tier.store. */}}
{{- define "taffrail.tierSettings" -}}
{{- $store := (.Values.tier).store | default "" -}}
{{- $s3 := (.Values.tier).s3 | default dict -}}
{{- $ca := include "taffrail.tierCaVolume" . -}}
{{- if and (or $s3.endpoint $s3.region $s3.addressing $s3.encryption $s3.kmsKey $s3.storageClass ($s3.keys).secret $ca) (not (hasPrefix "s3://" $store)) -}}
{{- fail "tier.s3 needs a bucket: set tier.store to s3://BUCKET/PREFIX" -}}
{{- end -}}
{{- if and $s3.kmsKey (not (hasPrefix "aws:kms" ($s3.encryption | default ""))) -}}
{{- fail "tier.s3.kmsKey needs tier.s3.encryption=aws:kms or aws:kms:dsse" -}}
{{- end -}}
{{- if has ($s3.storageClass | default "") (list "GLACIER" "DEEP_ARCHIVE") -}}
{{- fail "tier.s3.storageClass must allow instant reads, as GLACIER_IR does" -}}
{{- end -}}
{{- with $store -}}
tier.store: {{ . | quote }}
{{- end }}
{{- with $s3.endpoint }}
tier.s3.endpoint: {{ . | quote }}
{{- end }}
{{- with $s3.region }}
tier.s3.region: {{ . | quote }}
{{- end }}
{{- with $s3.addressing }}
tier.s3.addressing: {{ . | quote }}
{{- end }}
{{- with $s3.encryption }}
tier.s3.encryption: {{ . | quote }}
{{- end }}
{{- with $s3.kmsKey }}
tier.s3.kms.key: {{ . | quote }}
{{- end }}
{{- with $s3.storageClass }}
tier.s3.storage.class: {{ . | quote }}
{{- end }}
{{- if $ca }}
tier.s3.ca.file: /etc/taffrail-tier/ca.crt
{{- end }}
{{- range $name, $time := .Values.backup }}
{{- if $time }}
{{- if not $store }}{{ fail (printf "backup.%s needs tier.store: set it to s3://BUCKET/PREFIX" $name) }}{{ end }}
{{- if hasKey ($.Values.config | default dict) (printf "backup.%s.ms" $name) }}{{ fail (printf "backup.%s is also set in config: remove it there" $name) }}{{ end }}
backup.{{ $name }}.ms: {{ $time | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* Variables with the keys of the bucket. Empty without tier.s3.keys.secret. */}}
{{- define "taffrail.tierEnv" -}}
{{- $keys := ((.Values.tier).s3).keys | default dict -}}
{{- with $keys.secret -}}
- name: AWS_ACCESS_KEY_ID
  valueFrom:
    secretKeyRef:
      name: {{ . | quote }}
      key: {{ $keys.idKey | default "AWS_ACCESS_KEY_ID" | quote }}
- name: AWS_SECRET_ACCESS_KEY
  valueFrom:
    secretKeyRef:
      name: {{ . | quote }}
      key: {{ $keys.secretKey | default "AWS_SECRET_ACCESS_KEY" | quote }}
{{- end }}
{{- end }}

{{/* Volume with the CAs of the store. Empty without tier.s3.caBundle. */}}
{{- define "taffrail.tierCaVolume" -}}
{{- $bundle := ((.Values.tier).s3).caBundle | default dict -}}
{{- if and $bundle.configMap $bundle.secret }}{{ fail "tier.s3.caBundle names a configMap and a secret: choose one" }}{{ end -}}
{{- with $bundle.configMap | default $bundle.secret -}}
- name: tier-ca
  projected:
    sources:
      - {{ empty $bundle.secret | ternary "configMap" "secret" }}:
          name: {{ . | quote }}
          items:
            - {key: {{ $bundle.key | default "ca.crt" | quote }}, path: ca.crt}
{{- end }}
{{- end }}
