#ifndef POLLING_H
#define POLLING_H

/// Pauses between two attempts of a polling loop, which would otherwise take the CPU from the work
/// that it waits for. No other test code may sleep.
void pause_between_attempts(void);

#endif
