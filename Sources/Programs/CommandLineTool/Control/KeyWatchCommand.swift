internal import JSONText
internal import Primitives
internal import ProgramKit

/// The `kv watch` command, which streams changes to keys.
enum KeyWatchCommand {
  static let command = Subcommand(
    "kv watch", group: .keys, summary: "Print changes to keys as they happen", usage: "[KEY]",
    details: """
      Prints one line per change: revision, put or delete, key and value; with -o json,
      one object. Without KEY, watches all keys. If its node fails, the watch resumes at
      another one without losing or repeating a change. Exits with 1 if no node responds
      for 30 s, or if the changes after the revision have been compacted.
      """,
    options: ControlTarget.options + [
      .flag("prefix", "watch every key that starts with KEY"),
      .value("after", "REVISION", "start after this revision (default: the current one)"),
      .value("count", "N", "exit after N changes"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("kv watch jobs/ --prefix", "until Ctrl-C"),
      Subcommand.Example("kv watch config/mode --count 1 -o json", "wait for the next change"),
    ]
  ) { arguments, console in
    let key = arguments.positional.first ?? ""
    let isExact = !key.isEmpty && !arguments.has("prefix")
    let after = try arguments.number("after", from: 0)
    var remaining = try arguments.number("count", from: 1) ?? .max
    let swarm = SwarmClient(try ControlTarget(arguments).client())
    do {
      try swarm.watch(prefix: key, after: after) { event in
        guard let change = describe(event), !isExact || change.key.utf8.elementsEqual(key.utf8)
        else { return true }
        console.write(arguments, change.json.withoutNulls, ScreenText.sanitized(change.text) + "\n")
        try console.checkWritten()
        remaining -= 1
        return remaining > 0
      }
    } catch let gap as WatchCompacted {
      throw WorkFailure(
        "changes up to revision \(gap.oldest) have been compacted: run kv list -o json, then"
          + " watch --after its revision")
    }
    return ExitStatus.success
  }

  private static func describe(_ event: WatchEvent) -> (key: String, json: JSONValue, text: String)?
  {
    switch event {
    case .put(let put):
      let json: JSONValue = [
        "type": "put", "key": .string(put.key), "value": .text(put.value),
        "valueBase64": .text(put.valueBase64), "version": .number(put.version),
        "created": .number(put.created), "lease": .number(put.lease),
        "revision": .number(put.revision),
      ]
      let value =
        put.value?.replacing("\n", with: "\\n")
        ?? KeyValueCommands.binary(Base64.bytes(put.valueBase64 ?? "") ?? [])
      return (put.key, json, "\(put.revision)  put  \(put.key)  \(value)")
    case .delete(let deletion):
      let json: JSONValue = [
        "type": "delete", "key": .string(deletion.key),
        "formerVersion": .number(deletion.formerVersion), "revision": .number(deletion.revision),
      ]
      return (deletion.key, json, "\(deletion.revision)  delete  \(deletion.key)")
    case .leaseGone, .lockGranted, .lockReleased: return nil
    }
  }
}
