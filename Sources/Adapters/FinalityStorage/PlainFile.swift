internal import Platform

typealias PlainFile = DiskFile  // SHIM
