package io.escrowmq.server.settings;

/**
 * The description of one setting, from which a row of {@code docs/reference/settings.md} is
 * generated.
 *
 * @param key the full key, in kebab-case
 * @param type the type of the value, for example {@code duration}
 * @param defaultText the default as an operator would write it, or a sentence
 * @param description the effect of the setting
 */
public record SettingDescriptor(String key, String type, String defaultText, String description) {}
