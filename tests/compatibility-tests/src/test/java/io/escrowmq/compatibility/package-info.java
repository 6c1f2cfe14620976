/**
 * What the product promises to the data of its users: stores that earlier versions wrote open
 * whole. {@code StoredDataIT} opens those in {@code src/test/resources/stores}; {@code StoreWriter}
 * makes them.
 */
package io.escrowmq.compatibility;
