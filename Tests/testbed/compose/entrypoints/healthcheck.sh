#!/bin/sh
# Imitates `healthcheck.sh --connect --innodb_initialized` of the official MariaDB image, whatever the arguments.
mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf --protocol tcp -e 'SHOW ENGINES' | grep -q InnoDB
