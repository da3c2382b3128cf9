@_exported public import Operations  // SHIM
