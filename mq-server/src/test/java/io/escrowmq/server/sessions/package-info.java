/** Tests of sessions without a server. */
package io.escrowmq.server.sessions;
