#!/usr/bin/env bash
# make.sh KAFKA_JARS: makes the stores anew with openssl and keytool, and asks Java and Apache Kafka for the last column of
# names.tsv and rules.tsv. The keys are public and for tests only.
# Take Java 25: 17 reads TeletexString and BMPString in names as UTF-8.
set -euo pipefail
cd "$(dirname "$0")"
java -Dfile.encoding=UTF-8 -cp "$1/*" Ask.java
w=$(mktemp -d); trap 'rm -rf "$w"' EXIT
rm -rf stores; mkdir stores; cd stores

new() { openssl req -x509 -nodes -days 36500 -newkey ec -pkeyopt ec_paramgen_curve:P-256 "$@"; }
new -subj /CN=ca -keyout "$w/ca.key" -out ca.pem
new -subj /CN=broker -keyout "$w/key" -out "$w/cert" -CA ca.pem -CAkey "$w/ca.key" -addext basicConstraints=CA:FALSE
cat "$w/key" "$w/cert" ca.pem > plain.pem

pem() { local to=$1; shift; { openssl "$@" -in "$w/key" -passout pass:key-secret; cat "$w/cert" ca.pem; } > "$to"; }
pem aes.pem pkcs8 -topk8 -v2 aes256
pem 3des.pem pkcs8 -topk8 -v1 PBE-SHA1-3DES
pem scrypt.pem pkcs8 -topk8 -scrypt
pem sec1.pem ec
pem dek.pem ec -aes128

p12() { openssl pkcs12 -export -passout pass:store-secret "$@"; }
p12 -in plain.pem -name broker -out openssl.p12
p12 -in plain.pem -legacy -out openssl-old.p12
p12 -in plain.pem -keypbe NONE -certpbe NONE -nomac -out openssl-bare.p12
p12 -in plain.pem -iter 3000000 -out openssl-slow.p12
p12 -in ca.pem -nokeys -out openssl-trust.p12

copy() { keytool -importkeystore -srckeystore openssl.p12 -srcstorepass store-secret -srcalias broker -deststorepass store-secret "$@"; }
trust() { keytool -importcert -noprompt -alias ca -file ca.pem -storepass store-secret "$@"; }
copy -destkeystore keytool.jks -deststoretype JKS -destkeypass key-secret
copy -destkeystore keytool.jceks -deststoretype JCEKS
copy -destkeystore keytool-old.p12 -J-Dkeystore.pkcs12.legacy
trust -keystore keytool-trust.jks -storetype JKS
trust -keystore keytool-trust.p12
cp keytool-trust.p12 keytool-two.p12
copy -destkeystore keytool-two.p12
keytool -genkeypair -keyalg RSA -keysize 2048 -alias second -dname CN=second -keystore keytool-two.p12 -storepass store-secret
java -cp "$1/*" ../Ask.java openssl.p12 java-key-password.p12
chmod 644 -- *
