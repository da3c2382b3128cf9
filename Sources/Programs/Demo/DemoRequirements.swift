internal import ProgramKit

/// Installation hints for the packages that the demo requires.
enum DemoRequirements {
  static func printInstallCommand(_ packages: [String], _ console: Console) {
    console.error("install the missing packages as root:")
    console.error("  apt-get install -y --no-install-recommends \(packages.joined(separator: " "))")
  }
}
