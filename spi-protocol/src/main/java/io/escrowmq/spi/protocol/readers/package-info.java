/**
 * The options of a consumer that keeps the order by key. Start at {@link
 * io.escrowmq.spi.protocol.readers.ReaderOptions}; see {@code docs/internals/formats/key-order.md}.
 */
@NullMarked
package io.escrowmq.spi.protocol.readers;

import org.jspecify.annotations.NullMarked;
