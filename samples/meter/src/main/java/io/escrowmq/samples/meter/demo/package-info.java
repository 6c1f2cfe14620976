/**
 * The command {@code ./mq demo --edge}: meters publish at two edge sites while the line is cut and
 * all servers are killed. Start with {@link io.escrowmq.samples.meter.demo.EdgeDemo}.
 */
@NullMarked
package io.escrowmq.samples.meter.demo;

import org.jspecify.annotations.NullMarked;
