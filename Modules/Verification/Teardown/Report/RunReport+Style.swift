/// The style sheet and the script of a report.
extension RunReport {
    static let style: Markup = """
        :root {
          color-scheme: light dark;
          --page: #fff; --text: #1c2024; --faint: #667079; --line: #e3e6e9; --panel: #f5f6f8;
          --good: #1f7a4d; --bad: #c62f2f; --up: #a9d8bd; --paused: #e8a317; --down: #c62f2f;
          --fault: #d9dce8; --fault-edge: #7a80a8; --blue: #3572b0; --pale: #a8bfd8;
          --c0: #3572b0; --c1: #d1701f; --c2: #2b8a5f; --c3: #b8397c; --c4: #7856b8; --c5: #8a6d1d; --c6: #1795a6; --c7: #6b7280;
        }
        @media (prefers-color-scheme: dark) { :root {
          --page: #15181b; --text: #e4e7ea; --faint: #98a2ab; --line: #2b3036; --panel: #1e2226;
          --good: #5cc492; --bad: #f0706a; --up: #2c6248; --paused: #d9a02c; --down: #e0524c;
          --fault: #353a55; --fault-edge: #8d94c4; --blue: #6ba6e0; --pale: #46617d;
          --c0: #6ba6e0; --c1: #eb9a55; --c2: #5cc492; --c3: #e57fb3; --c4: #ab90e6; --c5: #cdb05a; --c6: #55c6d6; --c7: #a3abb5;
        } }
        body { font: 14px/1.45 system-ui, sans-serif; max-width: 1240px; margin: 0 auto; padding: 16px 20px 40px;
          background: var(--page); color: var(--text); }
        h1 { font-size: 20px; margin: 0 0 10px; } h2 { font-size: 16px; margin: 24px 0 4px; }
        p { margin: 6px 0; } a { color: inherit; }
        code, pre { font: 12px/1.5 ui-monospace, monospace; }
        code { background: var(--panel); padding: 2px 5px; border-radius: 3px; overflow-wrap: anywhere; }
        pre { background: var(--panel); padding: 10px; margin: 6px 0; max-height: 480px; overflow: auto; }
        mark { background: var(--fault); color: inherit; }
        .verdict { border-left: 5px solid var(--good); background: var(--panel); padding: 8px 14px; margin: 0 0 10px; }
        .verdict strong { color: var(--good); font-size: 16px; }
        .verdict.broken { border-color: var(--bad); } .verdict.broken strong { color: var(--bad); }
        .verdict.unfinished { border-color: var(--paused); } .verdict.unfinished strong { color: var(--text); }
        .facts, figcaption { color: var(--faint); }
        figure { margin: 14px 0; overflow-x: auto; } figcaption { font-size: 12px; }
        .tables { display: flex; flex-wrap: wrap; gap: 8px 36px; align-items: flex-start; }
        table { border-collapse: collapse; font-size: 13px; font-variant-numeric: tabular-nums; margin: 10px 0; }
        caption { text-align: left; font-weight: 600; padding-bottom: 3px; }
        th { color: var(--faint); font-weight: 400; }
        th, td { padding: 2px 12px 2px 0; text-align: right; border-bottom: 1px solid var(--line); }
        th:first-child, td:first-child, details td { text-align: left; }
        svg { display: block; width: 100%; min-width: 900px; height: auto; font: 10px system-ui, sans-serif; }
        svg text { fill: var(--text); } svg .tick { fill: var(--faint); } svg .name, svg .title { font-size: 11px; }
        .grid { stroke: var(--line); fill: none; }
        .border { stroke: var(--faint); stroke-width: .7; stroke-dasharray: 3 3; fill: none; }
        .phase rect { fill: var(--panel); } .phase text { fill: var(--faint); }
        .fault rect { fill: var(--fault); stroke: var(--fault-edge); stroke-width: .7; }
        .up { fill: var(--up); color: var(--up); } .paused { fill: var(--paused); color: var(--paused); }
        .down { fill: var(--down); color: var(--down); }
        .line { fill: none; stroke-width: 1.2; stroke-linejoin: round; }
        .area.succeeded { fill: var(--blue); fill-opacity: .75; }
        .area.unknown { fill: var(--bad); } .area.failed { fill: var(--paused); }
        .line.median { stroke: var(--blue); stroke-width: 1.8; } .line.p99 { stroke: var(--c1); }
        .line.maximum { stroke: var(--c7); stroke-width: .8; }
        .dashed { stroke-dasharray: 4 2; }
        svg .key.unknown { fill: var(--bad); } svg .key.failed { fill: var(--paused); }
        svg .key.median { fill: var(--blue); } svg .key.p99 { fill: var(--c1); } svg .key.maximum { fill: var(--c7); }
        \(nodeColors)
        .violation path { stroke: var(--bad); stroke-width: 1.5; } svg .violation text { fill: var(--bad); font-weight: 600; }
        #cursor path { stroke: var(--text); stroke-width: .6; } #cursor text { font-weight: 600; paint-order: stroke;
          stroke: var(--page); stroke-width: 6px; }
        @media print {
          :root { color-scheme: light; --page: #fff; --text: #000; --faint: #444; --line: #ccc; --panel: #f3f3f3;
            --good: #1f7a4d; --bad: #b52020; --up: #a9d8bd; --paused: #e8a317; --down: #b52020;
            --fault: #d9dce8; --fault-edge: #555; --blue: #3572b0; --c0: #3572b0; --c1: #d1701f; --c2: #2b8a5f; --c3: #b8397c;
            --c4: #7856b8; --c5: #8a6d1d; --c6: #1795a6; --c7: #6b7280; }
          * { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
          @page { size: A4 landscape; margin: 10mm; }
          body { max-width: none; padding: 0; font-size: 11px; } pre { max-height: none; white-space: pre-wrap; }
          svg { min-width: 0; max-height: 138mm; } table, figure { break-inside: avoid; } details { display: none; }
        }
        """

    private static var nodeColors: [Markup] {
        (0..<8).map { ".line.c\($0) { stroke: var(--c\($0)); } svg .key.c\($0) { fill: var(--c\($0)); }\n" }
    }

    /// Shows the time below the pointer in all panels.
    static let script: Markup = """
        const timeline = document.getElementById("timeline"), cursor = document.getElementById("cursor");
        const { left, right, seconds } = timeline.dataset;
        timeline.addEventListener("pointermove", event => {
          const x = new DOMPoint(event.clientX, event.clientY).matrixTransform(timeline.getScreenCTM().inverse()).x;
          const share = (x - left) / (right - left);
          cursor.setAttribute("visibility", share >= 0 && share <= 1 ? "visible" : "hidden");
          cursor.setAttribute("transform", `translate(${x} 0)`);
          cursor.lastChild.textContent = (share * seconds).toFixed(2) + " s";
          cursor.lastChild.setAttribute("text-anchor", share > 0.9 ? "end" : "start");
        });
        // The end of a story says what went wrong.
        document.querySelector(".story")?.scrollTo(0, 1e9);
        timeline.addEventListener("pointerleave", () => cursor.setAttribute("visibility", "hidden"));
        """
}
