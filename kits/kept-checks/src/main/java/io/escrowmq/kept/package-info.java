/** What {@code ./mq} adds to the JVM of Maven, so that builds are faster: {@code KeptChecks}. */
@NullMarked
package io.escrowmq.kept;

import org.jspecify.annotations.NullMarked;
