#!/usr/bin/env bash
# runs: release
# What stands between a user and the HTTP API neither changes data nor hides it: Chromium with its cache, its editor and
# a wrong clock, nginx with its defaults and as the operator's guide configures it, and a client generated from
# openapi.json. Arguments select the checks whose names contain one of them.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

venv=$root/.build/venv-dashboard
require_packages chromium-headless-shell python3-venv || exit 1
unpack_package nginx "$root/.build/nginx" || exit 1
require_python_package "$venv" playwright 'playwright>=1.45,<2' || exit 1
require_python_package "$venv" openapi_python_client 'openapi-python-client>=0.29,<0.30' || exit 1

new_port
proxy_port=$port
new_port
start n1 --port "$port" --engine memory --partitions 64 --allow-origin "http://localhost:$proxy_port"
says n1 '^ready ' 60

# The first server has nothing but defaults; the second is that of the guide, for a node without a secret.
guide=$root/Modules/Guides/OperatorsGuide.md
cat >"$folder/nginx.conf" <<END
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    $(printf '%s_temp_path temporary; ' client_body proxy fastcgi uwsgi scgi)
    server {
        listen 127.0.0.1:$proxy_port;
        location /ops/store/ { proxy_pass http://127.0.0.1:$((port + 1))/; }
        location = /application { default_type text/html; return 200 '<title>application</title>'; }
    }
    server {
        listen 127.0.0.1:$((proxy_port + 1));
        $(sed -n "/^...nginx$/,/^}/{/nginx$/d; /proxy_ssl/d; s/s:..10.0.0.1:7401/:\/\/127.0.0.1:$((port + 1))/; p}" "$guide")
    }
}
END
"$root/.build/nginx/usr/sbin/nginx" -p "$folder" -c nginx.conf -e stderr >"$folder/nginx.log" 2>&1 &
started+=($!)
eventually bash -c "cat '$folder/nginx.log'; : </dev/tcp/127.0.0.1/$proxy_port"

PATH=$venv/bin:$PATH "$venv/bin/python" -B "$root/Tests/BlackBox/dashboard/web_clients.py" \
    "$((port + 1))" "$proxy_port" "$folder" "$@" || fail "a check has failed" "$folder/n1.log"
