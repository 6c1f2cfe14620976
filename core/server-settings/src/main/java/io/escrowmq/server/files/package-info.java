/**
 * Parsing of hand-written files and values, and file permissions.
 *
 * <p>Start at {@link io.escrowmq.server.files.SettingsFileLoader}, which reads configuration files.
 * {@link io.escrowmq.server.files.DurationParser} and {@link io.escrowmq.server.files.SizeParser}
 * parse values, and {@link io.escrowmq.server.files.OwnerOnlyPermissions} protects the server's
 * files from other accounts.
 */
@NullMarked
package io.escrowmq.server.files;

import org.jspecify.annotations.NullMarked;
