internal import Primitives
internal import ScenarioLanguage

extension FullScenario {
  /// The limit on the candidates that one shrink tries.
  private static let candidatesMax = 100

  /// Removes statements, first in blocks and then one by one, and shortens the duration.
  ///
  /// `firstFailing` returns the index of the first of some candidates that fails as this one does.
  package func shrunk(firstFailing: ([FullScenario]) throws -> Int?) rethrows -> FullScenario {
    var best = self
    var blockSize = max(1, statements.count / 2)
    var tried = Set<String>()
    while blockSize > 0 {
      let candidates = Array(
        best.candidates(blockSize: blockSize).filter { !tried.contains($0.text) }.prefix(
          Self.candidatesMax - tried.count))
      let index = try firstFailing(candidates)
      tried.formUnion(candidates.prefix(index.map { $0 + 1 } ?? .max).map(\.text))
      if let index { best = candidates[index] } else { blockSize /= 2 }
    }
    return best
  }

  private func candidates(blockSize: Int) -> [FullScenario] {
    // The default of one of these would be no simpler.
    let kept = ["nodes", "duration", "clients", "expect converged"]
    let removable = Array(
      statements.indices.filter { !kept.contains(where: statements[$0].hasPrefix) }.reversed())
    var lists = stride(from: 0, to: removable.count, by: blockSize).map { start in
      statements.indices.filter { !removable[start...].prefix(blockSize).contains($0) }.map {
        statements[$0]
      }
    }
    // An invalid candidate is not run.
    if let scenario = try? validate(), let last = scenario.steps.last {
      let seconds = last.at.nanoseconds / 1_000_000_000 + 3
      if .seconds(seconds) < scenario.duration {
        lists.append(statements.map { $0.hasPrefix("duration") ? "duration \(seconds)s" : $0 })
      }
    }
    return lists.compactMap { list in
      var candidate = self
      candidate.statements = list
      return (try? candidate.validate()) == nil ? nil : candidate
    }
  }
}
