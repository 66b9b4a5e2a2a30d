# mypy: disable-error-code="import-not-found, import-untyped"
import os
from pathlib import Path

import pymysql

# Django checks for the version of mysqlclient, which PyMySQL stands in for.
pymysql.version_info = (1, 4, 6, "final", 0)
pymysql.install_as_MySQLdb()

SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["*"]
INSTALLED_APPS = ["notes"]
ROOT_URLCONF = "notes.urls"
MEDIA_ROOT = "/media"
TIME_ZONE = "UTC"
USE_I18N = False
DATABASES = {"default": {"ENGINE": "django.db.backends.mysql", "HOST": "db", "NAME": "notes", "USER": "notes",
                         "PASSWORD": Path("/run/secrets/db_password").read_text().strip()}}
