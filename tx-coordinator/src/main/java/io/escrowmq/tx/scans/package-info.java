/**
 * Scans of many holds for statistics and findings. {@link io.escrowmq.tx.scans.HoldScanCache}
 * limits how often they run.
 */
@NullMarked
package io.escrowmq.tx.scans;

import org.jspecify.annotations.NullMarked;
