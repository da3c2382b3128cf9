import ControlCore
import Primitives
import Records
import Testing
import Wire

/// Whatever a node accepts, it can load again: every setting and every kind of command, in every
/// kind of swarm and under every protocol version. All three lists come from the sources.
struct ReloadTests {
  private static let homes: [ReloadTrial.Home] =
    (ProtocolVersion.initial...ProtocolVersion.latest).map { .init(.main, version: $0) }
    + (FirstVersion.swarms...ProtocolVersion.latest).flatMap { version in
      let created = (FirstVersion.swarms...version).map(ReloadTrial.Kind.created)
      let signed: [ReloadTrial.Kind] = version >= FirstVersion.signedSwarms ? [.signed] : []
      return (created + signed + [.restored]).map { ReloadTrial.Home($0, version: version) }
    }

  @Test(arguments: homes)
  func `every setting and command survives a snapshot, a restart, a backup and a restore`(
    home: ReloadTrial.Home
  ) throws {
    var trial = try ReloadTrial(home)
    try trial.takeSettings()
    try trial.takeExamples()
    var generator = OperationSampler(seed: UInt64(home.version))
    for prefix in OperationSampler.kinds {
      for operation in generator.samples(startingWith: prefix, swarm: trial.subject) {
        try trial.attempt(operation)
      }
    }
    guard home.version == ProtocolVersion.latest else { return }
    // A new command that random fields cannot satisfy needs an example.
    #expect(Set(OperationSampler.kinds).subtracting(trial.acceptedKinds) == [])
  }

  @Test func `a swarm's command needs the version of what it contains`() {
    for setting in ControlSetting.perSwarm {
      let operation = ControlOperation.inSwarm(1, .setSetting(setting, value: 1))
      #expect(operation.requiredVersion == max(setting.requiredVersion, 7))
    }
  }

  @Test func `a scope that release 0.9 changed under version 7 loads`() throws {
    var harness = StateHarness(protocolVersion: 7)
    let number = harness.create("a")
    #expect(
      harness.apply(.inSwarm(number, .setSetting(.retentionScope, value: 1))) == .settingChanged)
    let state = try ControlState(snapshot: harness.state.snapshotBytes, through: .max)
    #expect(state.scope(number).settings.isOn(.retentionScope))
  }
}
