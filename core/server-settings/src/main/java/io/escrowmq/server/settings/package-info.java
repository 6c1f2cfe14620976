/**
 * The name, type, default and description of every server setting, in one place.
 *
 * <p>Start at {@link io.escrowmq.server.settings.EscrowSettings}. {@link
 * io.escrowmq.server.settings.SettingsCatalog} reads that record by reflection, so the check for
 * unknown keys and the reference page always match the code. {@link
 * io.escrowmq.server.settings.SettingsGuard} runs the checks before anything starts.
 */
@NullMarked
package io.escrowmq.server.settings;

import org.jspecify.annotations.NullMarked;
