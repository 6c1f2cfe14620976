/**
 * Configuration as code: exports topics, groups, quotas and permissions as one YAML file, and
 * applies such a file. Start with {@code ConfigurationPlanner}; each {@code ConfigurationSection}
 * handles one kind of object. A new section is listed in {@code ConfigurationController}.
 */
@NullMarked
package io.escrowmq.server.rest.configuration;

import org.jspecify.annotations.NullMarked;
