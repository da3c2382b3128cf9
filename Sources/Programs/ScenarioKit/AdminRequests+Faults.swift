internal import JSONText
internal import Primitives
package import ProgramKit

extension AdminRequests {
  /// Returns the admin command that injects these link faults, replacing or adding to earlier ones.
  package static func faults(
    _ links: [LinkFaults.Link], ids: [String], seed: UInt64, isAddition: Bool = false
  ) -> String {
    if links.isEmpty && !isAddition { return heal }
    let faults = links.map { link in
      var fields = [JSONMember(key: "peer", value: .string(ids[link.peer]))]
      switch (link.blocksIn, link.blocksOut) {
      case (true, true): fields.append(JSONMember(key: "block", value: .bool(true)))
      case (true, false): fields.append(JSONMember(key: "block", value: .string("blockIn")))
      case (false, true): fields.append(JSONMember(key: "block", value: .string("blockOut")))
      case (false, false): break
      }
      for (key, number, scale) in [
        ("delayMilliseconds", link.delay.nanoseconds, 6),
        ("jitterMilliseconds", link.jitter.nanoseconds, 6), ("lossPercent", link.lossMillionths, 4),
      ] where number > 0 {
        fields.append(
          JSONMember(key: key, value: .fixedPoint(Int64(clamping: number), scale: scale)))
      }
      return JSONValue.object(fields)
    }
    return line([
      "command": "faults", "faults": .array(faults), "add": .bool(isAddition),
      "seed": .number(seed),
    ])
  }
}
