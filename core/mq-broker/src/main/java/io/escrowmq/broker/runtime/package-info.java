/**
 * Infrastructure for all features: time and threads, admission control, counters, and the
 * translation of failures into broker exceptions.
 */
@NullMarked
package io.escrowmq.broker.runtime;

import org.jspecify.annotations.NullMarked;
