/** The suite for record batches, which is part of the whole contract. */
@NullMarked
package io.escrowmq.spi.storage.testkit.batch;

import org.jspecify.annotations.NullMarked;
