import Chain
import Consensus
import Misconduct
import Node
import Primitives

// How a conspiracy runs: the council falls apart, the liars' second machines start, and in the end all meet again.
extension World {
    mutating func conspire() {
        guard var plot, plot.phase == .planned else { return }
        let conspiracy = plot.conspiracy
        if keepsTrace { record("\(conspiracy)") }
        plot.phase = .active
        self.plot = plot
        breakLinks { plot.separates($0.low, $0.high) }
        for (number, liar) in plot.twins.enumerated() {
            let twin = plot.firstTwin + number
            machines[twin].disk = machines[liar].disk
            if conspiracy.forgets { machines[twin].disk.votes = [] }
            boot(twin)
        }
        corrupt(conspiracy.liars)
    }

    mutating func reveal() {
        guard let conspiracy = plot?.conspiracy, plot?.phase == .active else { return }
        if keepsTrace { record("all honest machines are reconnected") }
        plot?.phase = .over
        milestones += 1
        corrupt(machines.indices.filter { plot?.isLiar($0) == true })
        guard !conspiracy.stays, let firstTwin = plot?.firstTwin else { return }
        for twin in firstTwin..<machines.count where machines[twin].node != nil {
            machines[twin].powerOff()
            breakLinks { $0.low == twin || $0.high == twin }
        }
    }

    /// Ends the conspiracy a while after it has had success.
    mutating func revealAfterFork() {
        guard let plot, plot.phase == .active else { return }
        agenda.plan(.reveal, at: now + plot.conspiracy.silence)
    }

    /// Lets machines lie as they do by now, or no more.
    mutating func corrupt(_ indices: [Int]) {
        for index in indices {
            let habit = habit(of: index)
            machines[index].byzantine?.habit = habit
        }
    }

    private mutating func habit(of index: Int) -> Habit? {
        if scenario.traitors.contains(index) {
            return Habit(
                telling: addresses { $0 < scenario.council && $0 % 2 == 1 },
                with: addresses { scenario.traitors.contains($0) }, whims: generator.next())
        }
        guard let plot, plot.phase == .active, plot.isLiar(index) else { return nil }
        let conspiracy = plot.conspiracy
        let gags = conspiracy.gags.filter { plot.tells(index, secondStory: $0.isSecondStory) }.map { gag in
            Habit.Gag(
                gag.kind, roundMax: gag.roundMax,
                from: addresses { plot.tells($0, secondStory: gag.isSecondStory) })
        }
        let isTwoFaced = conspiracy.style == .twoFaced
        return Habit(
            telling: addresses { isTwoFaced && !plot.isLiar($0) && !plot.tells($0, secondStory: false) },
            with: addresses { isTwoFaced && plot.isLiar($0) }, gags: gags,
            hidingFrom: addresses { conspiracy.hidesFromRangers && isRanger($0) })
    }

    private func addresses(where isMeant: (Int) -> Bool) -> Set<Address> {
        Set(machines.indices.filter(isMeant).map { machines[$0].address })
    }

    func isRanger(_ index: Int) -> Bool {
        index >= scenario.council && index < scenario.council + scenario.rangers
    }

    /// What a message between the audiences suffers.
    func isKeptApart(_ one: Int, _ other: Int) -> Bool {
        guard let plot, plot.phase == .active else { return false }
        return plot.areApart(one, other)
    }
}
