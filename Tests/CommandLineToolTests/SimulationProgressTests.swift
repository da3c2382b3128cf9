import Drills
import OfflineTools
import Platform
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct SimulationProgressTests {
  private static let never: UInt64 = 86_400_000

  private let errors = Monitor<[String]>([])
  private let results = Monitor<[String]>([])

  private var console: Console {
    let output = ResultStream { [results] text in
      results.update { $0.append(text) }
      return 0
    }
    return Console(output: output) { [errors] line in errors.update { $0.append(line) } }
  }

  @Test func `a long run is reported repeatedly, and only on stderr`() {
    SimulationProgress.reporting(on: console, delayMilliseconds: 0, intervalMilliseconds: 1) {
      $0.begin("chaos")
      $0.expect(runs: 1)
      $0.track({ "seed 7" }) {
        errors.wait { lines in
          lines.count { $0.hasSuffix(" s: chaos; seed 7\n") } >= 2 ? () : nil
        }
      }
    }
    #expect(errors.value.allSatisfy { $0.hasPrefix("after ") })
    #expect(results.value.isEmpty)
  }

  @Test func `a command that ends within the delay prints nothing`() {
    SimulationProgress.reporting(on: console, delayMilliseconds: Self.never) { $0.begin("chaos") }
    #expect(errors.value.isEmpty)
  }

  @Test func `the line counts the finished runs of the task, and describes the others`() {
    SimulationProgress.reporting(on: console, delayMilliseconds: Self.never) { progress in
      progress.begin("chaos")
      progress.expect(runs: 20)
      let text = progress.track({ "seed 1" }) {
        progress.track({ "seed 2" }) {}
        return progress.track({ "seed 3" }) { progress.text }
      }
      #expect(text == "chaos, runs done: 1 of 20; seed 1; seed 3")
      progress.begin("shrinking")
      progress.track {}
      #expect(progress.text == "shrinking, runs done: 1")
    }
  }

  @Test(arguments: [("", nil), ("1 s", nil), ("1 s\n2 s\n", "2 s"), ("1 s\n2 s\n3", "2 s")])
  func `only a complete line of a child's progress is shown`(text: String, line: String?) throws {
    let directory = try TestDirectory()
    #expect(ProgressFile.lastLine(in: directory.path) == nil)
    try Files.create(directory.file("progress"), Array(text.utf8))
    #expect(ProgressFile.lastLine(in: directory.path) == line)
  }
}
