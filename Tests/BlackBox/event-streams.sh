#!/usr/bin/env bash
# runs: release
# Python's requests gets each event of a stream at once. Firefox's EventSource misses no change while its node restarts,
# and keeps trying while the cluster has no majority.
venv=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/.build/venv-streams
# shellcheck source=tools/lib/install.sh
source "${venv%/.build/*}/tools/lib/install.sh"
# Installed first, because there is no network in the namespace.
require_packages curl firefox-esr python3-venv || exit 1
require_python_package "$venv" requests 'requests>=2.32,<3' || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

start_cluster 3 0
put() { eventually curl -sf -m 10 -X PUT --data one "$(url 2 "/v1/kv/$1")"; }
# background NAME COMMAND…: starts a command, whose output is in $folder/NAME.log.
background() {
    : >"$folder/$1.log"
    "${@:2}" >>"$folder/$1.log" 2>&1 </dev/null &
    started+=("$!")
}

reader='import requests, sys
response = requests.get(sys.argv[1], headers={"Accept": "text/event-stream"}, stream=True)
for line in response.iter_lines(chunk_size=None): print(line.decode(), flush=True)'
background changes "$venv/bin/python" -c "$reader" "$(url 2 '/v1/changes?prefix=python/')"
background events "$venv/bin/python" -c "$reader" "$(url 2 /v1/events)"
says changes '^id: ' 30
put python/a
says changes '^data: \{"key":"python/a"' 30
says events '^event: membership' 30

# Firefox gives up at a refused connection to another origin. So the page comes from n1's port, while n1 is stopped.
mkdir "$folder/page" "$folder/profile"
echo 'user_pref("browser.dom.window.dump.enabled", true);' >"$folder/profile/user.js"
cat >"$folder/page/index.html" <<'END'
<script>
dump("loaded\n");
function connect() {
  const source = new EventSource("/v1/changes?prefix=firefox/");
  for (const name of ["open", "error", "change", "problem"]) {
    source.addEventListener(name, ({ data }) => dump(`${name} ${data ?? source.readyState}\n`));
  }
  // Only the first connection is left to the page.
  source.onerror = () => {
    source.close();
    setTimeout(connect, 500);
  };
  source.onopen = () => (source.onerror = null);
}
connect();
</script>
END
stop_node 1
background server "$venv/bin/python" -m http.server --bind 127.0.0.1 --directory "$folder/page" $((ports[1] + 1))
server=$!
eventually curl -sf "$(url 1 /)"
background firefox env HOME="$folder" firefox-esr --headless --no-remote --profile "$folder/profile" "$(url 1 /)"
says firefox '^loaded' 180
kill_now "$server"
restart 1
says firefox '^open ' 60

# The stream has had no change yet, so only its first cursor leads to this one.
stop_node 1
put firefox/gap
restart 1
says firefox '^change \{"key":"firefox/gap"' 60

stop_node 1
kill_now "${pids[2]}" "${pids[3]}"
earlier=$(grep -c '^problem ' "$folder/firefox.log")
restart 1
has_tried_twice() { cat "$folder/firefox.log" && (($(grep -c '^problem ' "$folder/firefox.log") >= earlier + 2)); }
eventually has_tried_twice
restart 2
put firefox/later
says firefox '^change \{"key":"firefox/later"' 60
echo "requests gets events at once, and Firefox misses no change through a restart and an outage"
