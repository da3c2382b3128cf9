@_exported public import Platform  // SHIM
