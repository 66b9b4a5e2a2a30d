# mypy: disable-error-code="import-not-found, import-untyped"
from django.db import models


class Note(models.Model):
    number = models.IntegerField(primary_key=True)
    file = models.FileField()
    # Set by the worker.
    size = models.IntegerField(null=True)
