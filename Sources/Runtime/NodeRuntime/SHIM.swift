@_exported public import SwarmRuntime  // SHIM
