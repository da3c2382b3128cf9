internal import Primitives

/// Targets, and the statements about groups of nodes.
extension Scenario {
  private static let regionNameBytesMax = 32
  /// The words that can stand next to a target, and so cannot name a region.
  private static let reservedWords =
    Fault.Target.keywords.map(\.label) + ["for", "if", "in", "to", "add", "remove"]

  /// Reads nodes, regions, or one of the `allowed` words.
  func readTarget(
    _ reader: inout WordReader, allowing allowed: [Fault.Target] = [.leader, .follower, .all]
  ) throws(ScenarioError) -> Fault.Target {
    for keyword in Fault.Target.keywords where reader.accept(keyword.label) {
      guard allowed.contains(keyword) else {
        let choices = ["nodes", "a region"] + allowed.map { "'\($0.label)'" }
        throw reader.error(
          "'\(keyword.label)' has no meaning here; use one of: \(choices.joined(separator: ", "))")
      }
      return keyword
    }
    var nodes: [Int] = []
    for word in try reader.list("a node") {
      for node in try self.nodes(named: word, reader) where !nodes.contains(node) {
        nodes.append(node)
      }
    }
    return .nodes(nodes)
  }

  /// Reads a target whose nodes are known before the run.
  func readNodes(_ reader: inout WordReader) throws(ScenarioError) -> [Int] {
    let target = try readTarget(&reader, allowing: [.all])
    return target == .all ? Array(0..<nodeCount) : target.namedNodes
  }

  mutating func readRegion(_ reader: inout WordReader) throws(ScenarioError) {
    let name = String(try reader.next("the region's name"))
    let isWellFormed =
      name.utf8.count <= Self.regionNameBytesMax
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    guard isWellFormed, Self.isRegionName(name[...]) else {
      throw reader.error(
        "'\(name)' cannot name a region; use up to \(Self.regionNameBytesMax) letters, digits, "
          + "'-', '_' or '.', starting with a letter and not with 'node-'")
    }
    guard !Self.reservedWords.contains(name) else {
      throw reader.error("'\(name)' is a keyword, and cannot name a region")
    }
    guard !regions.contains(where: { $0.name == name }) else {
      throw reader.error("the region '\(name)' is defined twice")
    }
    let nodes = try readNodes(&reader)
    for node in nodes {
      guard let other = region(of: node) else { continue }
      throw reader.error("node \(node + 1) is already in the region '\(other)'")
    }
    regions.append(Region(name: name, nodes: nodes))
  }

  /// Returns the name of a node's region, if it has one.
  package func region(of node: Int) -> String? { regions.first { $0.nodes.contains(node) }?.name }

  mutating func readDistance(_ reader: inout WordReader) throws(ScenarioError) {
    let isRegion = regions.contains { $0.name[...] == reader.peek }
    let ones = try readNodes(&reader)
    let others = try readNodes(&reader)
    // A region of one node has no distance inside it, which a uniform layout may still state.
    guard isRegion || Set(ones + others).count > 1 else {
      throw reader.error("'distance' requires two different nodes")
    }
    let delay = try reader.duration("the delay between the two")
    network.isExplicit = true
    for one in ones {
      for other in others where other != one {
        let pair = (low: min(one, other), high: max(one, other))
        let isListedFromOtherEnd = other < one && ones.contains(other) && others.contains(one)
        if !isListedFromOtherEnd { network.distances.append((pair.low, pair.high, delay)) }
      }
    }
  }

  private func nodes(named word: Substring, _ reader: WordReader) throws(ScenarioError) -> [Int] {
    guard Self.isRegionName(word) else { return [try reader.node(word, of: nodeCount)] }
    if let region = regions.first(where: { $0.name == word }) { return region.nodes }
    if Self.reservedWords.contains(String(word)) {
      throw reader.error("expected a node or a region instead of '\(word)'")
    }
    guard regions.isEmpty else {
      let names = regions.map(\.name).joined(separator: ", ")
      throw reader.error("'\(word)' is not a node or a region; the regions are \(names)")
    }
    throw reader.error(
      "'\(word)' is not a node or a region; define a region first, as in 'region \(word) 1,2'")
  }

  private static func isRegionName(_ word: Substring) -> Bool {
    guard let first = word.first else { return false }
    return first.isLetter && !word.hasPrefix("node-")
  }
}
