internal import Configuration
internal import Operations

/// Gives the agents of a panel names that tell them apart, and the same ones at every start.
package struct AgentNames {
  private var taken: Set<String> = []

  package init() {}

  /// A name made of a wanted one or of a model's, and the name of its files: the first agent has
  /// the plain one, the others have numbers from 2.
  package mutating func next(_ wanted: String?, model: String) -> (name: String, file: String) {
    // Room for a number.
    let charactersMax = OperationLimits.name.upperBound - 3
    let base = wanted ?? AgentNames.fitted(model, charactersMax)
    var (name, number) = (base, 1)
    while !taken.insert(AgentNames.file(name)).inserted {
      number += 1
      name = "\(AgentNames.prefix(base, charactersMax)) \(number)"
    }
    return (name, AgentNames.file(name))
  }

  /// The name of a model, or as much of it as an agent's name can hold.
  private static func fitted(_ model: String, _ charactersMax: Int) -> String {
    let line = model.split(whereSeparator: \.isNewline).joined(separator: " ").trimmed
    let isLong = line.unicodeScalars.count > charactersMax
    let short = isLong ? line.split(separator: "/").last ?? line : line
    let name = prefix(String(short), charactersMax)
    return name.unicodeScalars.count < OperationLimits.name.lowerBound ? "model \(name)" : name
  }

  private static func prefix(_ text: String, _ count: Int) -> String {
    String(text.unicodeScalars.prefix(count))
  }

  /// What a name is called among files: with nothing that means something in a path.
  private static func file(_ name: String) -> String {
    let plain = name.map { $0.isLetter || $0.isNumber || "-_.".contains($0) ? $0 : "-" }
    return String(plain.first == "." ? ["-"] + plain : plain)
  }
}
