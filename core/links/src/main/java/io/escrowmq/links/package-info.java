/**
 * A broker as the source and the receiver of links. The receiver stores messages and their
 * positions in one write, so a repeated batch has no effect. Start with {@link
 * io.escrowmq.links.LinkEngine}. {@code BatchAssembler} has the rules of the source, and {@code
 * InboundWrite} those of the receiver.
 */
@NullMarked
package io.escrowmq.links;

import org.jspecify.annotations.NullMarked;
