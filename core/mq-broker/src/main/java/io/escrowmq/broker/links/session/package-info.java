/**
 * Copies messages between two link endpoints, one step at a time; no threads, no network. Start
 * with {@link io.escrowmq.broker.links.session.LinkSession}.
 */
@NullMarked
package io.escrowmq.broker.links.session;

import org.jspecify.annotations.NullMarked;
