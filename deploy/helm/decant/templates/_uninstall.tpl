{{/*
decant.namespaceOfOthers: "true" when the hidden claims' namespace is there and not of this release: made by
kustomize, by a release of another name, or by hand. It is used, and left alone. One that is Terminating is
made by a hook: see uninstall.yaml.
*/}}
{{- define "decant.namespaceOfOthers" -}}
{{- $there := lookup "v1" "Namespace" "" .Values.volumesNamespace -}}
{{- $by := dig "metadata" "annotations" dict $there -}}
{{- $ours := and (eq (get $by "meta.helm.sh/release-name") .Release.Name) (eq (get $by "meta.helm.sh/release-namespace") .Release.Namespace) -}}
{{- if and $there (or (not $ours) (dig "metadata" "deletionTimestamp" "" $there)) }}true{{ end -}}
{{- end -}}

{{/*
decant.usedVolumesNamespace: the namespace of the installed controller's temporary PVCs, or "" if there is no controller.
The Deployment is found by its label, because the upgrade may rename it.
*/}}
{{- define "decant.usedVolumesNamespace" -}}
{{- $used := "" -}}
{{- range (lookup "apps/v1" "Deployment" .Release.Namespace "").items -}}
  {{- if eq (dig "labels" "app.kubernetes.io/name" "" .metadata) "decant-controller" -}}
    {{- range (first .spec.template.spec.containers).args -}}
      {{- if hasPrefix "--volumes-namespace=" . }}{{ $used = trimPrefix "--volumes-namespace=" . }}{{ end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $used -}}
{{- end -}}

{{/*
decant.startJob: does nothing, in a pod like that of the Jobs behind it. Where that cannot start, Helm would wait
for them until its timeout; now it ends after a minute, with this Job's name.
(dict "root" . "controller" DEPLOYMENT "events" EVENTS)
*/}}
{{- define "decant.startJob" -}}
{{- $pod := include "decant.hookPod" .controller | fromYaml -}}
{{- $_ := set $pod "automountServiceAccountToken" false -}}
{{- $_ := unset $pod "serviceAccountName" -}}
{{- $_ := set (index $pod.containers 0) "args" (list "--version") -}}
apiVersion: batch/v1
kind: Job
metadata:
  namespace: {{ .root.Release.Namespace }}
  {{- include "decant.hookMetadata" (dict "name" "decant-uninstall-pod-starts" "events" .events) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 60
  template:
    metadata:
      labels: {app.kubernetes.io/part-of: decant}
    spec: {{- toYaml $pod | nindent 6 }}
{{- end -}}

{{/*
decant.releaseJob: a controller that lets go of all claims which are not filled, as a hook.
(dict "root" . "controller" DEPLOYMENT "name" NAME "events" EVENTS "volumes" NAMESPACE)
*/}}
{{- define "decant.releaseJob" -}}
{{- $args := list -}}
{{- range (index .controller.spec.template.spec.containers 0).args -}}
  {{- if hasPrefix "--volumes-namespace=" . }}{{ $args = append $args (printf "--volumes-namespace=%s" $.volumes) }}
  {{- else if not (regexMatch "^--(http|lease-seconds|bundle-(deny|allow)-address)=" .) }}{{ $args = append $args . }}{{ end -}}
{{- end -}}
{{- /* So long no other controller begins anew: Helm deletes them meanwhile, or replaces them, which takes longer. */ -}}
{{- $lease := eq .name "decant-move" | ternary 60 30 -}}
{{- $args = concat $args (list "--release-claims" (printf "--lease-seconds=%d" $lease)) -}}
{{- /* Whoever uninstalls a parent chart may not know that other drivers rely on this part of it. */ -}}
{{- if and (eq .events "pre-delete") (not .root.Chart.IsRoot) }}{{ $args = append $args "--unless-bundles" }}{{ end -}}
{{- include "decant.hookJob" (dict "root" .root "controller" .controller "name" .name "events" .events "account" "decant-uninstall" "args" $args) -}}
{{- end -}}
