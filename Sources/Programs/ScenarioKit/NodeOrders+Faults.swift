internal import JSONText
internal import Primitives
package import ProgramKit

extension AdminRequests {
  /// The line that puts these links' disturbances in force, in place of all before or beside them.
  package static func faults(
    _ links: [LinkFaults.Link], ids: [String], seed: UInt64, isAddition: Bool = false
  ) -> String {
    if links.isEmpty && !isAddition { return heal }
    let faults = links.map { link in
      var members = [JSONMember(key: "peer", value: .string(ids[link.peer]))]
      switch (link.blocksIn, link.blocksOut) {
      case (true, true): members.append(JSONMember(key: "block", value: .bool(true)))
      case (true, false): members.append(JSONMember(key: "block", value: .string("blockIn")))
      case (false, true): members.append(JSONMember(key: "block", value: .string("blockOut")))
      case (false, false): break
      }
      for (key, number, scale) in [
        ("delayMilliseconds", link.delay.nanoseconds, 6),
        ("jitterMilliseconds", link.jitter.nanoseconds, 6), ("lossPercent", link.lossMillionths, 4),
      ] where number > 0 {
        members.append(
          JSONMember(key: key, value: .fixedPoint(Int64(clamping: number), scale: scale)))
      }
      return JSONValue.object(members)
    }
    return line([
      "command": "faults", "faults": .array(faults), "add": .bool(isAddition),
      "seed": .number(seed),
    ])
  }
}
