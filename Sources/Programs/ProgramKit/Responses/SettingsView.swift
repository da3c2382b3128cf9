/// The cluster settings that decide about membership and access (`GET /v1/settings`).
package struct SettingsView: ResponseDecodable, Sendable {
  package let votersMax: Int64
  /// Whether the responding node closes registration, whatever the setting is.
  package let nodeClosesRegistration: Bool
  /// Whether the responding node closes reads, whatever the setting is.
  package let nodeClosesReads: Bool
  /// Whether both registration and reads need a token at the responding node.
  package let isClosed: Bool
  /// Whether the operator chose to serve the network without tokens or TLS.
  package let isInsecure: Bool
  /// Whether other hosts can reach the responding node, without that choice.
  package let needsProtection: Bool

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    let settings: ResponseDecoder = try decoder.field("settings")
    votersMax = try settings.field("votersMax")
    let closedAtNode: [String] = try decoder.field(ifPresent: "closedAtNode") ?? []
    nodeClosesRegistration = closedAtNode.contains("registration")
    nodeClosesReads = closedAtNode.contains("reads")
    let registration: String = try settings.field("registration")
    let reads: String = try settings.field("reads")
    let isRegistrationOpen = registration == "open" && !nodeClosesRegistration
    let areReadsOpen = reads == "open" && !nodeClosesReads
    isClosed = !isRegistrationOpen && !areReadsOpen
    let exposure: String? = try decoder.field(ifPresent: "exposure")
    isInsecure = exposure == "insecure"
    needsProtection = exposure == "network"
  }
}
