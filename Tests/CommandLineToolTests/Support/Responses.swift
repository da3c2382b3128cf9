import JSONText
import ProgramKit
import Records

/// Responses of a healthy node, with the fields that the command line reads.
enum Responses {
  typealias Fields = KeyValuePairs<String, JSONValue>

  static func member(_ id: String, _ changes: Fields = [:]) -> JSONValue {
    replacing(
      changes,
      in: [
        "node": .string(id), "name": .string(String(id.prefix(8))), "role": "voter",
        "transportAddress": "", "apiAddress": "",
        "reachable": .bool(true), "state": "alive", "votes": .bool(true), "leader": .bool(false),
      ])
  }

  static func members(_ members: JSONValue...) -> JSONValue { ["members": .array(members)] }

  static func status(_ id: String, _ changes: Fields = [:]) -> JSONValue {
    replacing(
      changes,
      in: [
        "node": .string(id), "name": .string(id), "cluster": "cafe0123456789", "version": "0.10.0",
        "now": "2030-01-01T00:00:00.000Z", "clockOffsetMilliseconds": .integer(0),
        "frontier": [:], "syncedFrontier": [:], "operations": .integer(0),
        "lanesRoot": "0123456789", "rowsDigest": "ab", "peers": [], "troubles": [],
        "protection": [],
      ])
  }

  static func peer(_ id: String, isConnected: Bool) -> JSONValue {
    [
      "node": .string(id), "address": "", "connected": .bool(isConnected),
      "behindBundles": .integer(0), "roundTripMicroseconds": .null,
    ]
  }

  /// Returns a node's entry in the field `view` of `control`.
  static func liveness(_ id: String, _ changes: Fields = [:]) -> JSONValue {
    replacing(
      changes,
      in: [
        "node": .string(id), "state": "alive", "role": "voter", "region": "",
        "rules": .number(ProtocolVersion.latest),
      ])
  }

  static func control(_ changes: Fields = [:]) -> JSONValue {
    replacing(
      changes,
      in: [
        "role": "leader", "term": .integer(1), "leader": .null, "commit": .integer(0),
        "applied": .integer(0), "coordination": "led", "members": [], "view": [],
        "rules": rules(active: ProtocolVersion.latest),
      ])
  }

  static func rules(active: UInt16) -> JSONValue {
    ["inForce": .number(active), "known": .number(ProtocolVersion.latest)]
  }

  static func validators(_ ids: String...) -> JSONValue {
    [
      "epoch": .integer(1), "lastHeight": .integer(9), "ending": .bool(false),
      "quorum": .integer(1), "changes": [], "asOf": ["height": .integer(1)],
      "validators": .array(
        ids.map { ["node": .string($0), "status": "active", "bond": .integer(1)] }),
    ]
  }

  /// Returns the status code and body for `path`; 404 if `responses` lacks it.
  static func serve(_ path: String, from responses: [String: JSONValue]) -> (Int, String) {
    guard let response = responses[path] else { return (404, "{}") }
    return (200, String(decoding: response.compact, as: UTF8.self))
  }

  static func decode<View: ResponseDecodable>(_ json: JSONValue) throws -> View {
    try View(from: ResponseDecoder(json, to: "a test"))
  }

  /// Unlike `merging`, keeps nulls.
  private static func replacing(_ changes: Fields, in object: JSONValue) -> JSONValue {
    let kept = (object.object ?? []).filter { field in !changes.contains { $0.key == field.key } }
    return .object(kept + changes.map { JSONMember(key: $0.key, value: $0.value) })
  }
}
