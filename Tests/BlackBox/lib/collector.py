"""A stand-in for an OpenTelemetry collector: collector.py PORT [HOST] prints each span as a line of JSON.

It rejects the spans of the Redis command STRLEN, in a partial success.
"""
import json
import socket
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer


class Collector(BaseHTTPRequestHandler):
    def do_POST(self):
        assert self.path == "/v1/traces" and self.headers["Content-Type"] == "application/json"
        document = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        rejected = 0
        for resource in document["resourceSpans"]:
            for scope in resource["scopeSpans"]:
                for span in scope["spans"]:
                    print(json.dumps(span), flush=True)
                    rejected += span["name"] == "STRLEN"
        self.send_response(200)
        self.end_headers()
        if rejected:
            self.wfile.write(json.dumps({"partialSuccess": {"rejectedSpans": str(rejected)}}).encode())


host = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"
HTTPServer.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
server = HTTPServer((host, int(sys.argv[1])), Collector)
print("listening", flush=True)
server.serve_forever()
