/**
 * The commands {@code login} and {@code logout}, which open and end a session at a server. Start at
 * {@link io.escrowmq.commandline.login.LoginCommand}.
 */
@NullMarked
package io.escrowmq.commandline.login;

import org.jspecify.annotations.NullMarked;
