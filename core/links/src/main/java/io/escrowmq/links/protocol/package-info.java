/**
 * The requests, rows and resume rules of links, as {@code docs/internals/formats/links.md}
 * specifies them; no threads, no store. Start with {@link io.escrowmq.links.protocol.LinkEndpoint}
 * and {@link io.escrowmq.links.protocol.ResumeRules}.
 */
@NullMarked
package io.escrowmq.links.protocol;

import org.jspecify.annotations.NullMarked;
