/** Contains {@code KeptChecks}, which {@code ./mq} adds to Maven's JVM to speed up builds. */
@NullMarked
package io.escrowmq.kept;

import org.jspecify.annotations.NullMarked;
