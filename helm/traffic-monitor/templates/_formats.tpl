{{/* Refuses a string of the wrong format. Argument: path, value, schema (a part of files/value-formats.json). */}}
{{- define "tm.checkFormats" -}}
{{- if kindIs "string" .value -}}
{{- if and .schema.form (not (regexMatch .schema.form.pattern .value)) -}}
{{- $shown := regexReplaceAll "//[^/]*@" .value "//…@" -}}
{{- $sentence := printf "%s is %q: it %s" .path $shown .schema.form.message -}}
{{- fail $sentence -}}
{{- /* helm lint only logs a "fail" and goes on. A template that does not exist stops it. */ -}}
{{- include $sentence . -}}
{{- end -}}
{{- else if and (kindIs "slice" .value) .schema.items -}}
{{- range $index, $item := .value -}}
{{- include "tm.checkFormats" (dict "path" (printf "%s[%d]" $.path $index) "value" $item "schema" $.schema.items) -}}
{{- end -}}
{{- else if kindIs "map" .value -}}
{{- range $name, $inner := .value -}}
{{- with $.schema.propertyNames -}}
{{- include "tm.checkFormats" (dict "path" (printf "a name in %s" $.path) "value" $name "schema" .) -}}
{{- end -}}
{{- with get ($.schema.properties | default dict) $name | default $.schema.additionalProperties -}}
{{- $path := printf "%s.%s" $.path $name | trimPrefix "." -}}
{{- include "tm.checkFormats" (dict "path" $path "value" $inner "schema" .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
