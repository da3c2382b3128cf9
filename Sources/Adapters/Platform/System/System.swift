/// The operating system that is given to the program: the host's, or a simulated one
/// (docs/decisions/0054-the-simulator-replaces-the-operating-system.md).
package enum System {
  // Safe: only `install` writes it.
  @exclusivity(unchecked) nonisolated(unsafe) package private(set) static var scheduler:
    any Scheduler = HostScheduler()
  // Safe: only `install` writes it.
  @exclusivity(unchecked) nonisolated(unsafe) package private(set) static var sockets: any Sockets =
    HostSockets()
  // Safe: only `install` writes it.
  nonisolated(unsafe) package private(set) static var processes: any Processes = HostProcesses()
  // Safe: only `install` writes it.
  nonisolated(unsafe) private(set) static var rootVolume = Volume(
    root: "", HostFileSystem(), slotCount: 0)

  /// Replaces the operating system for good. The caller must be the program's only thread.
  package static func install(
    scheduler: any Scheduler, sockets: any Sockets, processes: any Processes, files: any FileSystem
  ) {
    self.scheduler = scheduler
    self.sockets = sockets
    self.processes = processes
    rootVolume = Volume(root: "", files, slotCount: 0)
  }
}
