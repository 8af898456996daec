import Chain
import Configuration
import Lab
import Markup
import Primitives

extension StudyResults {
    /// The HTML report.
    ///
    /// - Parameter command: One that repeats the sweep.
    package func report(command: String, isSimulated: Bool) -> String {
        let scenario: Scenario = study.combinations[0].scenario
        let method: String =
            isSimulated
            ? "These times are simulated. The simulator ignores CPU load and bandwidth, so a real network is slower, above all a large one."
            : "These times were measured on processes, and include the load of their machine."
        let body: Markup = """
            <p>\(scenario.summary)</p>
            <pre>\(command)</pre>
            <p><strong>\(summary).</strong> \(method) \(committees)</p>
            <h2>Finality</h2>
            <p>From the first proposal of a height until a quorum of the committee has the sealed block. Each symbol is the
            median of one run, and a line joins the medians of the seeds.</p>
            \(SweepPlot(self, \.finalityMedian)?.markup("Median time to finality") ?? "<p>No run had a final block after the first.</p>")
            <h2>Detection</h2>
            <p>From the fault until every node that was expected to detect it has done so.</p>
            \(SweepPlot(self, \.detectionAll)?.markup("Time to detection") ?? "<p>No run had a detection.</p>")
            <h2>Runs</h2>
            \(ReportPage.table(titles, runs.map { (cells(of: $0), !$0.outcome.isGreen) }))
            """
        return ReportPage.html(title: scenario.name, body)
    }

    private var committees: String {
        let sizes: [String] = study.combinations.map(\.scenario).map { scenario in
            let limit: Int = scenario.settings?.committeeSizeMax ?? ChainRules.defaults.committeeSizeMax
            return "\(min(limit, scenario.council)) of \(scenario.council)"
        }
        return "Only the committee votes on a block: \(sizes.distinct.joined(separator: ", ")) validators."
    }
}
