/**
 * The settings of the gRPC protocol. {@code GrpcOptions} defines and describes them, {@link
 * GrpcListenerRules} derives the defaults, and {@code GrpcSettings} holds the values for one
 * listener.
 */
@NullMarked
package io.escrowmq.protocol.grpc.settings;

import org.jspecify.annotations.NullMarked;
