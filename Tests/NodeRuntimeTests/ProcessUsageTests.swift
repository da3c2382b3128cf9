import SwarmRuntime
import Testing

@Suite struct ProcessUsageTests {
  private func freeBytes(_ meminfo: String, residentBytes: UInt64 = 1 << 20) -> UInt64 {
    ProcessUsage.freeBytes(meminfo: meminfo, limitBytes: 4 << 20, residentBytes: residentBytes)
  }

  @Test func `free memory is bounded by both the host and the limit of the process`() {
    #expect(freeBytes("MemFree: 1 kB\nMemAvailable:    1024 kB\n") == 1 << 20)
    #expect(freeBytes("MemAvailable: 8192 kB\n") == 3 << 20)
    #expect(freeBytes("MemAvailable: 0 kB\n") == 0)
    #expect(freeBytes("MemAvailable: 8192 kB\n", residentBytes: 5 << 20) == 0)
  }

  @Test(arguments: ["", "MemFree: 1 kB\n", "MemAvailable:\n"])
  func `a host that does not report its available memory is not taken to be full`(meminfo: String) {
    #expect(freeBytes(meminfo) == 3 << 20)
  }
}
