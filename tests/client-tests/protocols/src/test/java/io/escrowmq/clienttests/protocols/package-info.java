/**
 * The contract kit for protocols on a whole server: the official clients of the remoting and the
 * gRPC protocol, HTTP and REST. Start at {@link io.escrowmq.clienttests.protocols.MatrixIT}.
 */
package io.escrowmq.clienttests.protocols;
