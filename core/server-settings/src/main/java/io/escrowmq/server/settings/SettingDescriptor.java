package io.escrowmq.server.settings;

/**
 * One row of the reference page.
 *
 * @param key the full key, in kebab-case
 * @param type the type of the value, for example {@code duration}
 * @param defaultText the default as an operator would write it, or a sentence
 * @param description the effect of the setting
 */
public record SettingDescriptor(String key, String type, String defaultText, String description) {}
