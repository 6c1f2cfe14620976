/**
 * Finds storage engines and protocols, on the class path and in the plug-in folder. Each plug-in
 * has its own class loader, and is verified before any of its code runs. Start at {@link
 * io.escrowmq.node.plugin.ProviderRegistry}.
 */
@NullMarked
package io.escrowmq.node.plugin;

import org.jspecify.annotations.NullMarked;
