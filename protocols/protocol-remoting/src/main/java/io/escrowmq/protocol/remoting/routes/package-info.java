/**
 * The requests with which clients find their brokers and queues: topic routes and queue
 * assignments.
 */
@NullMarked
package io.escrowmq.protocol.remoting.routes;

import org.jspecify.annotations.NullMarked;
