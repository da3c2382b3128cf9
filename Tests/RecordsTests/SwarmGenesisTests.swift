import Primitives
import Records
import Testing

@Suite struct SwarmGenesisTests {
  @Test(arguments: ProtocolVersion.initial...ProtocolVersion.latest)
  func `a document is valid from version 7, and signed from version 8`(version: UInt16) {
    let genesis = SwarmGenesis(
      cluster: ClusterID(digest: .zero), name: "a",
      nonce: SwarmGenesis.nonce(admin: AgentID(high: 1, low: 1)), protocolVersion: version,
      validators: (1...4).map { NodeID(key: Digest(words: $0, 0, 0, 0)) }, followsHosts: false)
    #expect(genesis.isValid == (version >= 7))
    #expect(genesis.isSigned == (version >= 8))
  }
}
