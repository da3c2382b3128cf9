package import Configuration
internal import Platform
internal import Reactor
internal import ServiceNotices
internal import SwarmRuntime
internal import Telemetry

/// The entry point of a node: opens its storage, starts its listeners and runs until it is stopped.
package enum NodeProgram {
  /// The version of the program.
  package static let version = "0.11.0"
  /// The swarm that every node hosts.
  package static let swarmName = Genesis.swarmName
  /// Runs a node on this thread, which must be the first of the process.
  ///
  /// Returns the exit code: 0 after a clean stop, 1 when the node could not start or had to stop.
  package static func run(configuration: NodeConfiguration) -> Int32 {
    let service = ServiceNotifier.takeFromEnvironment()
    TerminationSignals.block()
    let output = LogOutput()
    let logger = output.logger(level: configuration.settings.logLevel) {
      service?.reportProgress($0)
    }
    let status = run(configuration, output, logger, service)
    logger.flush()
    return status
  }

  private static func run(
    _ configuration: NodeConfiguration, _ output: LogOutput, _ logger: Logger,
    _ service: ServiceNotifier?
  ) -> Int32 {
    var configuration = configuration
    var isUp = false
    do {
      try Files.checkWritable(configuration.dataDirectory)
      try KeyCheck.run(configuration)
      let capacity = try NodeProcess.clientCapacity(configuration)
      if let joinToken = configuration.joinToken, !NodeStart.hasJoined(configuration) {
        configuration.accessPolicy = try Joiner(configuration, joinToken, logger).join()
      } else if configuration.genesis.voter(configuration.node) != nil {
        try Founder.prepare(configuration, logger)
      }
      let process = try NodeProcess(configuration, logger, capacity)
      process.attach(output, service)
      isUp = true
      return try process.run()
    } catch is SnapshotDownload.Stopped {
      return 0
    } catch {
      return reportExit(after: error, isUp: isUp, configuration, logger)
    }
  }

  /// Logs why the node exits, and returns the exit code.
  private static func reportExit(
    after error: any Error, isUp: Bool, _ configuration: NodeConfiguration, _ logger: Logger
  ) -> Int32 {
    if [configuration.directory, configuration.dataDirectory].contains(where: DiskSpace.isFull) {
      logger.log(
        .error,
        isUp ? "the node is exiting: its disk is full" : "the node cannot start: its disk is full",
        [
          "directory": configuration.directory,
          "remedy": "free some disk space, then start the node again", "reason": "\(error)",
        ])
      return 1
    }
    logger.log(
      .error, isUp ? "the node did not shut down cleanly" : "the node could not start",
      ["reason": "\(error)"])
    return 1
  }
}
