internal import Platform

typealias MonotonicClock = SystemClock  // SHIM
