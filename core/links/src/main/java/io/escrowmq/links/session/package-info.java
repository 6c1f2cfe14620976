/**
 * Copies messages between two link endpoints, one step at a time; no threads, no network. Start
 * with {@link io.escrowmq.links.session.LinkSession}.
 */
@NullMarked
package io.escrowmq.links.session;

import org.jspecify.annotations.NullMarked;
