@_exported public import ProgramKit  // SHIM
