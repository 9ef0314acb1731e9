// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.util.Optional;

/**
 * Holds and validates the options for requests to an S3 bucket: how the URL names the bucket,
 * server-side encryption, and the storage class.
 *
 * @param encryption value of {@code x-amz-server-side-encryption}; empty for the bucket's default
 * @param kmsKey id, alias or ARN of a key; empty for the store's default
 * @param storageClass class of all objects but manifests and backups; empty for the bucket's
 *     default
 */
public record S3Options(
        Addressing addressing,
        Optional<String> encryption,
        Optional<String> kmsKey,
        Optional<String> storageClass) {
    public static final S3Options DEFAULT = addressed(Addressing.AUTO);

    /** Place of the bucket's name in a URL. */
    public enum Addressing {
        /** In the path with an endpoint, and otherwise in the host name if it fits there. */
        AUTO,
        PATH,
        VIRTUAL
    }

    public S3Options {
        encryption.ifPresent(S3Options::requireEncryption);
        kmsKey.ifPresent(S3Options::requireKmsKey);
        storageClass.ifPresent(S3Options::requireStorageClass);
        StoreSettings.require(
                kmsKey.isEmpty() || encryption.orElse("").startsWith("aws:kms"),
                "tier.s3.kms.key needs tier.s3.encryption=aws:kms or aws:kms:dsse");
    }

    /** Returns options without headers, which only a PUT needs. */
    public static S3Options addressed(Addressing addressing) {
        return new S3Options(addressing, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Returns the name, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireEncryption(String name) {
        StoreSettings.require(
                name.matches("AES256|aws:kms|aws:kms:dsse"), "S3 has no encryption of this name");
        return name;
    }

    /** Returns the key, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireKmsKey(String key) {
        StoreSettings.require(
                key.matches("[!-~]{1,2048}"),
                "The key must consist of ASCII characters without spaces");
        return key;
    }

    /** Returns the name, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireStorageClass(String name) {
        StoreSettings.require(
                name.matches("[A-Z][A-Z0-9_-]{0,62}"),
                "The class must consist of capital letters, digits, _ and -");
        StoreSettings.require(
                !name.matches("GLACIER|DEEP_ARCHIVE"),
                "Brokers cannot read archived objects: use GLACIER_IR or another class with instant access");
        return name;
    }
}
