/**
 * The environment of the sessions: settings, the event loop's task queue, randomness, and the
 * classification of the broker's failures.
 */
@NullMarked
package io.escrowmq.device.topics.runtime;

import org.jspecify.annotations.NullMarked;
