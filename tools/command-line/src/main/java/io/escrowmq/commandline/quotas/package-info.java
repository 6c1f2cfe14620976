/** The command {@code quota}; see {@link QuotaCommand}. */
@NullMarked
package io.escrowmq.commandline.quotas;

import org.jspecify.annotations.NullMarked;
