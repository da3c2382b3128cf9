"""The SwarmOracle executable, at `bin/swarmoracle` in this package."""
