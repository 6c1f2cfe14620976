/**
 * What runs a topology: an {@link io.escrowmq.streams.runtime.Instance} has a {@code Lane} for each
 * broker, which reads events, works on them in cycles, and commits each cycle at once. Not for
 * applications: it may change with any release.
 */
@NullMarked
package io.escrowmq.streams.runtime;

import org.jspecify.annotations.NullMarked;
