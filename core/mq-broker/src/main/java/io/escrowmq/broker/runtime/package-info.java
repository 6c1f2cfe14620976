/**
 * What every feature stands on: time and threads, admission, counters, and failures in the words of
 * the door.
 */
@NullMarked
package io.escrowmq.broker.runtime;

import org.jspecify.annotations.NullMarked;
