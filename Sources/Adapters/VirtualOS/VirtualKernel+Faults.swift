internal import Glibc
internal import ModelDisk
internal import Platform
internal import Primitives

/// The faults of machines.
extension VirtualKernel {
  /// Kills a machine's processes and drops its caches. Its unsynced writes are lost or torn.
  package func losePower(_ machine: VirtualMachine) {
    machine.isPowered = false
    for process in processes where process.machine === machine {
      terminate(process, status: SIGKILL)
    }
    let percent = [0, 0, 50, 90][random.next(below: 4)]
    disk.losePower(below: machine.directory, keepingPercent: percent, seed: random.next())
    log(machine, "the power fails, and \(percent) % of the unsynced sectors survive")
    scheduler.exitIfKilled()
  }

  /// Flips a bit in one of some files and returns its path; see `ModelDisk.flipBit`.
  package func flipBit(of machine: VirtualMachine, in paths: [String], isNewest: Bool) -> String? {
    guard let place = disk.flipBit(in: paths, isNewest: isNewest, &random) else { return nil }
    log(machine, "a bit flips in byte \(place.offset) of \(place.path)")
    return place.path
  }

  /// Lets a sync take its time, and decides how it ends.
  func sync(_ path: String) -> ModelDisk.SyncVerdict {
    let machine = process.machine
    let start = scheduler.now
    machine.slowdowns.removeAll { $0.until <= start }
    let extra = machine.slowdowns.map { min($0.nanoseconds, $0.until - start) }.max() ?? 0
    scheduler.pause(
      until: start + random.next(in: machine.syncLatency) + extra)
    if machine.crashPointMillionths > 0, path.contains("/control/"),
      random.next(below: 1_000_000) < machine.crashPointMillionths
    {
      machine.hasFailed = true
      losePower(machine)
    }
    guard machine.failsNextSync else { return .perform }
    machine.failsNextSync = false
    machine.hasFailed = true
    log(machine, "the sync of \(path) fails")
    return .fail
  }

  private func log(_ machine: VirtualMachine, _ text: String) {
    onOutput?(machine.directory, "fault: \(text)\n")
  }
}
