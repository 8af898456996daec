import Markup
import Primitives

/// The frame of a report: one HTML file without scripts or external resources.
enum ReportPage {
    static func html(title: String, _ body: Markup) -> String {
        let page: Markup = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <title>\(title)</title>
            <style>
            body { font: 15px/1.5 system-ui, sans-serif; color: #1c2128; background: #fff; max-width: 70rem; margin: 2rem auto; padding: 0 1rem }
            h1, p, li, code { overflow-wrap: anywhere }
            h2 { margin: 2rem 0 .5rem; font-size: 1.2rem }
            pre { white-space: pre-wrap; overflow-wrap: anywhere; background: #f3f5f7; padding: .75rem 1rem; border-radius: 6px }
            .scroll { overflow-x: auto }
            table { border-collapse: collapse; font-size: 13px; font-variant-numeric: tabular-nums }
            th, td { padding: .2rem .4rem; border-bottom: 1px solid #d8dee4; text-align: left; vertical-align: top }
            tr.red { background: #fdecea; color: #a8071a }
            tr.red td:last-child { min-width: 11rem }
            svg { max-width: 100%; height: auto; font-size: 13px; fill: #1c2128 }
            .grid { stroke: #d8dee4 }
            .legend { list-style: none; padding: 0; margin: .5rem 0; display: flex; flex-wrap: wrap; gap: .2rem 1.2rem }
            footer { margin-top: 2rem; color: #57606a }
            </style>
            <h1>\(title)</h1>
            \(body)
            <footer>Firetower \(Release.version)</footer>
            </html>

            """
        return page.source
    }

    static func table(_ titles: [String], _ rows: [(cells: [String], isRed: Bool)]) -> Markup {
        let lines: [Markup] = rows.map { cells, isRed in
            "<tr class=\"\(isRed ? "red" : "")\">\(cells.map { "<td>\($0)</td>" as Markup })</tr>\n"
        }
        return
            "<div class=\"scroll\"><table>\n<tr>\(titles.map(heading))</tr>\n\(lines)</table></div>\n"
    }

    /// A name in camel case can break between its words, so that a table with many columns fits the page.
    private static func heading(_ title: String) -> Markup {
        "<th>\(title.map { $0.isUppercase ? "<wbr>\(String($0))" : "\(String($0))" as Markup })</th>"
    }
}
