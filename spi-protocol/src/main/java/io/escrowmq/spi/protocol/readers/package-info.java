/**
 * Order by key: the options of a consumer that keeps it, and the reports with which that consumer
 * records failed and long-running messages. Start at {@link
 * io.escrowmq.spi.protocol.readers.ProgressReport}; see {@code
 * docs/internals/formats/key-order.md}.
 */
@NullMarked
package io.escrowmq.spi.protocol.readers;

import org.jspecify.annotations.NullMarked;
