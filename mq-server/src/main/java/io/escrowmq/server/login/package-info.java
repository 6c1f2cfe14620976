/**
 * The log-in of operators by LDAP and OpenID Connect, on Spring Security, with roles from groups.
 * Start at {@link io.escrowmq.server.login.LoginProviders}.
 */
@NullMarked
package io.escrowmq.server.login;

import org.jspecify.annotations.NullMarked;
