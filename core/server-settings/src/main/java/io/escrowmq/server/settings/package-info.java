/**
 * The name, type, default and description of every server setting, in one place.
 *
 * <p>Start at {@link io.escrowmq.server.settings.EscrowSettings}. {@link
 * io.escrowmq.server.settings.SettingsCatalog} reads that record by reflection, so the check for
 * unknown keys and the reference page always match the code. {@link
 * io.escrowmq.server.settings.SettingsGuard} runs the checks before anything starts.
 *
 * <p>To add a setting, add a component to {@code EscrowSettings}, and its description to {@code
 * settings.properties}. If the node needs the value, map it in {@code NodeSettingsFactory}; the
 * broker receives it in {@code BrokerSettings}. An engine or a protocol instead returns its
 * settings from {@code options()} of its provider. Then regenerate the reference, as
 * CONTRIBUTING.md shows.
 */
@NullMarked
package io.escrowmq.server.settings;

import org.jspecify.annotations.NullMarked;
