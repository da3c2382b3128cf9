internal import JSONText
internal import LoadKit
internal import ProgramKit

/// One or more measurement rounds with the same client count and target.
struct LoadRounds: Sendable {
  let rounds: [LoadStatistics]

  /// Requests per second over the rounds.
  var rate: Spread { Spread(rounds.map(\.operationsPerSecond)) }

  /// A synthetic round with the median of each measurement.
  var medians: LoadStatistics {
    func median(_ read: (LoadStatistics) -> Double) -> Double {
      Statistics.median(rounds.map(read))
    }
    var result = rounds[0]
    result.operations = Int(median { Double($0.operations) })
    result.operationsPerSecond = rate.median
    result.medianMicroseconds = UInt32(median { Double($0.medianMicroseconds) })
    result.p99Microseconds = UInt32(median { Double($0.p99Microseconds) })
    result.maxMicroseconds = rounds.map(\.maxMicroseconds).max() ?? 0
    result.nodeMicrosecondsPerOperation = result.nodeMicrosecondsPerOperation.indices.map {
      node in
      median { $0.nodeMicrosecondsPerOperation[node] }
    }
    result.clientMicrosecondsPerOperation = median(\.clientMicrosecondsPerOperation)
    result.residentBytes = Int(median { Double($0.residentBytes) })
    for round in rounds.dropFirst() { result.refusals.merge(round.refusals, uniquingKeysWith: +) }
    return result
  }

  /// A one-line summary of the medians.
  var summary: String {
    let result = medians
    let rejected = result.refusals.values.reduce(0, +)
    let spread = rounds.count > 1 ? " (±\(rate.percent / 2) %)" : ""
    return "\(Int(result.operationsPerSecond.rounded()))/s\(spread), "
      + "p50 \(result.medianMicroseconds) µs, p99 \(result.p99Microseconds) µs"
      + (rejected > 0 ? ", \(rejected) rejected" : "")
  }

  /// The medians, the spread between rounds, and every round.
  var json: JSONValue {
    medians.json.appending([
      "operationsPerSecondSpread": rate.json, "rounds": .array(rounds.map(\.json)),
    ])
  }
}

extension LoadStatistics {
  fileprivate var json: JSONValue {
    [
      "clients": .number(clients),
      "operations": .number(operations),
      "operationsPerSecond": .number(Int(operationsPerSecond.rounded())),
      "p50Microseconds": .number(medianMicroseconds),
      "p99Microseconds": .number(p99Microseconds),
      "maxMicroseconds": .number(maxMicroseconds),
      "nodeCPUMicrosecondsPerOperation": .array(
        nodeMicrosecondsPerOperation.map { .number(Int($0.rounded())) }),
      "clientCPUMicrosecondsPerOperation": .number(Int(clientMicrosecondsPerOperation.rounded())),
      "residentBytes": .number(residentBytes),
      "refusals": .object(
        refusals.sorted { $0.key < $1.key }.map {
          JSONMember(key: "\($0.key)", value: .number($0.value))
        }),
    ]
  }
}
