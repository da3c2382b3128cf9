/// The early end of questions without a policy, which protocol versions 4 to 6 asked.
extension Expertise {
  /// Returns upper bounds, in 1/1,024 bit, on the weights of outstanding answers from agents with
  /// these records, given `count` other answers.
  package static func maximumWeights(of records: [AgentRecord], besides count: Int) -> [Int64] {
    let expertise = Expertise(records: records, tables: nil)
    let factor = ErrorSketch.tempered([Int64](repeating: 256, count: max(count, 1)))[0]
    return records.indices.map { expertise.weight(of: $0, amongDistinct: distinctMax, factor) }
  }
}
