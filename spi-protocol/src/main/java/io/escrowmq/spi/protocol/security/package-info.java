/**
 * Protocol-independent authentication and authorization: users with secrets, and access control
 * lists whose entries allow or deny actions on topics, groups and the cluster. The terms are those
 * of Apache RocketMQ's ACL 2.0, so that RocketMQ's tools work. A protocol authenticates the caller
 * by checking a signature or a password against a {@link
 * io.escrowmq.spi.protocol.security.Principal}, determines the permission that the request needs,
 * and checks that permission with the principal.
 */
@NullMarked
package io.escrowmq.spi.protocol.security;

import org.jspecify.annotations.NullMarked;
